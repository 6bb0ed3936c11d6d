//! Tokens with which a guest can read an order or a cart again. A token is a MAC of the id. No node stores it,
//! and every node computes the same one.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::HeaderName;
use shop::ids::{CartId, OrderId};
use shopnode_base::secrets::{DerivedKey, Purpose, SealError, SealKey};

/// The header with the token of a guest's order.
pub const ORDER_TOKEN: HeaderName = HeaderName::from_static("shopnode-order-token");
/// The header with the token of a cart.
pub const CART_TOKEN: HeaderName = HeaderName::from_static("shopnode-cart-token");

/// Creates and verifies guests' tokens.
#[derive(Debug, Clone)]
pub struct GuestTokens {
    pub(crate) orders: DerivedKey,
    carts: DerivedKey,
}

impl GuestTokens {
    /// # Errors
    /// When the cryptographic library refuses.
    pub fn new(seal: &SealKey) -> Result<Self, SealError> {
        Ok(Self { orders: seal.derive(Purpose::OrderToken)?, carts: seal.derive(Purpose::CartToken)? })
    }

    /// Returns the token of an order that was just placed.
    pub fn for_order(&self, order: OrderId) -> String {
        self.for_link(order, 0)
    }

    /// Returns the token of an order with this `link_generation`.
    pub fn for_link(&self, order: OrderId, generation: u32) -> String {
        URL_SAFE_NO_PAD.encode(self.orders.sign(&signed(order, generation)))
    }

    pub fn for_cart(&self, cart: CartId) -> String {
        URL_SAFE_NO_PAD.encode(self.carts.sign(&cart.0))
    }

    /// In constant time.
    pub fn opens_order(&self, order: OrderId, generation: u32, token: &str) -> bool {
        URL_SAFE_NO_PAD.decode(token).is_ok_and(|tag| self.orders.verify(&signed(order, generation), &tag))
    }

    /// In constant time.
    pub fn opens_cart(&self, cart: CartId, token: &str) -> bool {
        URL_SAFE_NO_PAD.decode(token).is_ok_and(|tag| self.carts.verify(&cart.0, &tag))
    }
}

/// The first link signs only the id, so the links that earlier releases have sent stay valid.
fn signed(order: OrderId, generation: u32) -> Vec<u8> {
    let mut bytes = order.0.to_vec();
    if generation > 0 {
        bytes.extend(generation.to_be_bytes());
    }
    bytes
}

#[cfg(test)]
mod tests {
    use shop::ids::{CartId, OrderId};
    use shopnode_base::secrets::SealKey;

    use super::GuestTokens;

    #[test]
    fn a_token_opens_one_thing_in_one_cluster() {
        let [one, other] = [(); 2].map(|()| {
            let directory = tempfile::tempdir().unwrap();
            GuestTokens::new(&SealKey::create(directory.path()).unwrap()).unwrap()
        });
        let order = OrderId([1; 16]);
        let cart = CartId([1; 16]);
        let token = one.for_order(order);
        assert!(one.opens_order(order, 0, &token));
        assert!(!one.opens_order(OrderId([2; 16]), 0, &token));
        assert!(!one.opens_order(order, 1, &token) && one.opens_order(order, 1, &one.for_link(order, 1)));
        assert!(!other.opens_order(order, 0, &token));
        assert!(!one.opens_cart(cart, &token), "the same bytes under another purpose");
        assert!(one.opens_cart(cart, &one.for_cart(cart)));
        for wrong in ["", "x", &token[1..], &format!("{token}A")] {
            assert!(!one.opens_order(order, 0, wrong), "{wrong}");
        }
    }
}

//! A range of addresses in CIDR notation (RFC 4632, RFC 4291 section 2.3).

use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// `10.0.0.0/8`, `fd00::/8`, or one address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cidr(IpNet);

impl Cidr {
    /// Returns whether `address` is in the range. An IPv4 address that is mapped into IPv6 counts as IPv4.
    pub fn contains(&self, address: IpAddr) -> bool {
        self.0.contains(&address.to_canonical())
    }
}

impl FromStr for Cidr {
    type Err = String;

    fn from_str(text: &str) -> Result<Cidr, String> {
        // `IpNet` parses neither a single address nor a prefix length such as `08`.
        let range = match text.split_once('/') {
            Some((address, bits)) => address.parse().ok().zip(bits.parse().ok()),
            None => text.parse().ok().map(|address: IpAddr| (address, IpNet::from(address).prefix_len())),
        };
        range
            .and_then(|(address, bits)| IpNet::new(address, bits).ok())
            .map(Cidr)
            .ok_or_else(|| format!("`{text}` is not an IP address or a CIDR range such as 10.0.0.0/8"))
    }
}

impl Serialize for Cidr {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Cidr {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Cidr, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::Cidr;

    fn check(range: &str, address: &str, expect: bool) {
        let range: Cidr = range.parse().unwrap();
        assert_eq!(range.contains(address.parse().unwrap()), expect, "{address} in {range:?}");
    }

    #[test]
    fn contains_the_addresses_of_the_range() {
        check("10.0.0.0/8", "10.255.0.1", true);
        check("10.0.0.0/8", "11.0.0.1", false);
        check("10.0.0.0/8", "::ffff:10.1.1.1", true);
        check("0.0.0.0/0", "203.0.113.9", true);
        check("0.0.0.0/0", "2001:db8::1", false);
        check("10.1.2.3/8", "10.255.0.1", true);
        check("10.0.0.0/08", "10.255.0.1", true);
        check("10.0.0.0/+008", "10.255.0.1", true);
        check("192.0.2.7", "192.0.2.7", true);
        check("192.0.2.7", "192.0.2.8", false);
        check("fd00::/8", "fd12::1", true);
        check("::/0", "2001:db8::1", true);
    }

    #[test]
    fn rejects_text_that_is_no_range() {
        for text in
            ["", "10.0.0.0/33", "10.0.0/8", "010.0.0.0/8", "::/129", "proxy.example", "10.0.0.0/", " ::"]
        {
            assert!(text.parse::<Cidr>().is_err(), "{text}");
        }
    }
}

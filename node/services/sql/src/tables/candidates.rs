//! What subscribers, redirects, promotions, gift cards and articles are [found](crate::lists::candidates()) by.
//!
//! `key` is the record's key as the state encodes it, so the rows sort like the records.

use rusqlite::types::Value;
use shop::Timestamp;
use shop::catalog::Slug;
use shop::ids::{GiftCardId, SubscriberId};
use shop::payment::gift_card::GiftCard;
use shop::pricing::promotion::{Promotion, Promotions};
use shop::storefront::{ArticleListing, ArticlePosition, ArticlesByTime, Redirects, Target};
use shop::subscriber::{Subscriber, Subscribers};
use shopnode_api_types::pricing::promotion_text;
use shopnode_api_types::storefront::redirect_text;
use storage::Key;

use crate::record::Projected;
use crate::schema::{Kind, Rows, Table, json, table};

/// Finds the texts that have given runs of three characters. It stores no positions, and the texts are in one case already.
const TRIGRAMS: Kind = Kind::FullText("tokenize = 'trigram case_sensitive 1', detail = none, columnsize = 0");

pub(crate) fn stored_key(key: &impl Key) -> Value {
    let mut bytes = Vec::new();
    key.encode(&mut bytes);
    Value::Blob(bytes)
}

impl Projected for Subscribers {
    const TABLES: &'static [&'static Table] = &[&SUBSCRIBER_KEYS, &SUBSCRIBER_TEXTS];

    fn owner(id: &SubscriberId) -> Vec<Value> {
        vec![stored_key(id)]
    }

    fn rows(id: &SubscriberId, subscriber: &Subscriber, rows: &mut Rows) {
        add_subscriber(rows, id, subscriber);
        add_subscriber_text(rows, subscriber);
    }
}

table! {
    /// The journal is purged when personal data leaves this table. A full-text table alone would not cause that.
    SUBSCRIBER_KEYS { name: "subscriber_keys", owner: &["key"], key: &["key"], indexes: &["(status, key)"] }
    fn add_subscriber(id: &SubscriberId, subscriber: &Subscriber) {
        key BLOB = stored_key(id),
        status TEXT [CustomersRead] = json(&subscriber.status()),
    }
}

table! {
    SUBSCRIBER_TEXTS { name: "subscriber_texts", kind: TRIGRAMS }
    fn add_subscriber_text(subscriber: &Subscriber) {
        text TEXT [CustomersRead] = subscriber.email.reveal(),
    }
}

impl Projected for Redirects {
    const TABLES: &'static [&'static Table] = &[&REDIRECT_KEYS, &REDIRECT_TEXTS];

    fn owner(from: &String) -> Vec<Value> {
        vec![stored_key(from)]
    }

    fn rows(from: &String, target: &Target, rows: &mut Rows) {
        add_redirect(rows, stored_key(from));
        add_redirect_text(rows, from, target);
    }
}

table! {
    REDIRECT_KEYS { name: "redirect_keys", owner: &["key"], key: &["key"] }
    fn add_redirect(key: Value) {
        key BLOB = key,
    }
}

table! {
    REDIRECT_TEXTS { name: "redirect_texts", kind: TRIGRAMS }
    fn add_redirect_text(from: &str, target: &Target) {
        text TEXT = redirect_text(from, target),
    }
}

impl Projected for Promotions {
    const TABLES: &'static [&'static Table] = &[&PROMOTION_KEYS, &PROMOTION_TEXTS];

    fn owner(name: &Slug) -> Vec<Value> {
        vec![stored_key(name)]
    }

    fn rows(name: &Slug, promotion: &Promotion, rows: &mut Rows) {
        add_promotion(rows, name, promotion, promotion.until.map_or(u64::MAX, Timestamp::millis));
        add_promotion_text(rows, promotion);
    }
}

table! {
    PROMOTION_KEYS {
        name: "promotion_keys",
        owner: &["key"],
        key: &["key"],
        // `lists` refers to these by their position.
        indexes: &["(starts_ms)", "(key) WHERE paused", "(may_end_ms)"],
    }
    fn add_promotion(name: &Slug, promotion: &Promotion, ends_ms: u64) {
        key BLOB = stored_key(name),
        paused INTEGER = promotion.paused,
        starts_ms INTEGER = promotion.from.map_or(0, Timestamp::millis),
        ends_ms INTEGER = ends_ms,
        /// Its uses can end it at any time. They have no rows, because they change with orders and name customers
        may_end_ms INTEGER = if promotion.max_uses.is_some() { 0 } else { ends_ms },
    }
}

table! {
    PROMOTION_TEXTS { name: "promotion_texts", kind: TRIGRAMS }
    fn add_promotion_text(promotion: &Promotion) {
        text TEXT = promotion_text(promotion),
    }
}

table! {
    GIFT_CARD_KEYS {
        name: "gift_card_keys",
        owner: &["id"],
        key: &["key"],
        indexes: &["(ending, key)", "(id)"],
    }
    fn add_gift_card_key(id: GiftCardId, card: &GiftCard) {
        id TEXT = id,
        key BLOB = stored_key(&id),
        ending TEXT = card.code.ending.to_ascii_uppercase(),
    }
}

impl Projected for ArticlesByTime {
    const TABLES: &'static [&'static Table] = &[&ARTICLE_KEYS, &ARTICLE_TEXTS];

    fn owner(position: &ArticlePosition) -> Vec<Value> {
        vec![stored_key(position)]
    }

    fn rows(position: &ArticlePosition, listing: &ArticleListing, rows: &mut Rows) {
        add_article(rows, position);
        add_article_text(rows, listing);
    }
}

table! {
    ARTICLE_KEYS { name: "article_keys", owner: &["key"], key: &["key"] }
    fn add_article(position: &ArticlePosition) {
        key BLOB = stored_key(position),
    }
}

table! {
    ARTICLE_TEXTS { name: "article_texts", kind: TRIGRAMS }
    fn add_article_text(listing: &ArticleListing) {
        text TEXT = tags_text(&listing.tags),
    }
}

/// Each slug has a space on both sides, so that the text of one tag is no part of a longer tag.
pub(crate) fn tags_text(tags: &[String]) -> String {
    let mut text = " ".to_owned();
    for tag in tags {
        text.push_str(Slug::derive(tag).as_ref().map_or("", Slug::as_str));
        text.push(' ');
    }
    text
}

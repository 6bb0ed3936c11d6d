"""Uses the official Stripe SDK with the processor at the URL given.

  method          makes a card that pays and prints its id
  list            prints the payments as JSON
  sessions FILE   prints the Checkout Sessions as JSON, each with its payment; FILE holds the API key
"""

import json
import sys
from pathlib import Path

import stripe

base, verb, *rest = sys.argv[1:]
key = Path(rest[0]).read_text().strip() if rest else "sk_test_12345"
client = stripe.StripeClient(key, base_addresses={"api": base})
if verb == "method":
    card = {"number": "4242424242424242", "exp_month": 12, "exp_year": 2040, "cvc": "123"}
    print(client.v1.payment_methods.create({"type": "card", "card": card}).id)
elif verb == "list":
    intents = [intent.to_dict() for intent in client.v1.payment_intents.list({"limit": 100}).data]
    wanted = ("id", "amount", "status", "metadata")
    print(json.dumps([{name: intent[name] for name in wanted} for intent in intents]))
elif verb == "sessions":
    sessions = client.v1.checkout.sessions
    found = []
    for listed in sessions.list({"limit": 1}).auto_paging_iter():
        session = sessions.retrieve(listed.id, {"expand": ["payment_intent"]})
        assert isinstance(session, stripe.checkout.Session), type(session)
        assert session.payment_intent is None or isinstance(session.payment_intent, stripe.PaymentIntent)
        found.append(session)
    print("[" + ",".join(map(str, found)) + "]")

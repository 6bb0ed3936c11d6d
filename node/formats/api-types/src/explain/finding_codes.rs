//! The codes of the findings of `shopctl doctor`. `shopctl explain` has a page for each.

use super::join_codes::{LocalCode, page};

/// All of these codes. Append only: the codes are a contract.
pub const FINDING_CODES: &[LocalCode] = &[
    page(
        "node_unreachable",
        "A node is unreachable",
        "Start the node on its machine: `systemctl start shopnode`. If it is running, allow UDP traffic between the `cluster.listen` ports. If the machine is permanently lost, remove the node with `shopctl member remove` and add a new node.",
    ),
    page(
        "node_not_ready",
        "A node is running but not serving requests",
        "The cause is reported by the node itself. If the node is catching up, wait. If an operator drained it, return it to service with `shopctl node undrain`.",
    ),
    page(
        "voter_missing",
        "The cluster has only two voters, so the shop stops if either one fails",
        "Add a third node: `shopctl token create` creates its join token. If a third node exists but is not a voter, promote it with `shopctl member promote`.",
    ),
    page(
        "digests_differ",
        "A node's data differs from that of the other nodes",
        "A node that disagrees with the majority fetches a fresh copy of the state automatically. If it does not, run `shopnode rejoin` on it. If no majority agrees, create a backup first, and run the command on one node only.",
    ),
    page(
        "clocks_apart",
        "A node's clock differs from the other nodes' clocks by more than 5 s",
        "Correct that machine's clock, then restart its node. `shopctl clock list` compares all clocks. With only two nodes, either clock may be wrong.",
    ),
    page(
        "clock_stepped",
        "A machine's clock was set, or the machine was suspended, after its node started",
        "The node keeps the time that it started with. Check that the machine's clock is correct now, then restart the node.",
    ),
    page(
        "clock_refused",
        "The leader's clock is far ahead of the shop's time, so the shop rejects all changes",
        "If the clock is wrong, correct it and restart the node. If the shop was really off for that long, synchronize the machine's clock, or run `shopctl clock confirm NODE`.",
    ),
    page(
        "time_doubted",
        "The shop's time has leaped by more than two days, and no clock is synchronized with it",
        "The shop sells, but for a day it cancels no unpaid order and deletes nothing for its age. If the clock is wrong, correct it and restart the node. If it is correct, synchronize it, or run `shopctl clock confirm NODE`.",
    ),
    page(
        "shop_time_ahead",
        "The shop's time is ahead of the leader's clock",
        "If that clock is behind, correct it and restart the node. Otherwise a clock was ahead earlier. The shop's time then runs at seven eighths of its speed until the clock has caught up. Orders, invoices and prices follow the shop's time. `shopctl clock rewind` returns it to the real date at once.",
    ),
    page(
        "disk_low",
        "A node's disk is nearly full",
        "Free up disk space or enlarge the disk. Do not delete anything in the node's data directory. `shopctl node compact` shrinks the node's own files, but needs some free space to run.",
    ),
    page(
        "certificate_ends",
        "A node's certificate expires within a week",
        "Nodes renew their peer certificates automatically, and also their HTTPS certificates if http.tls.acme is set. The node's log shows why renewal is failing. Without ACME, replace the files specified by http.tls.certificate_file and http.tls.key_file.",
    ),
    page(
        "backup_failed",
        "The last backup failed",
        "Fix the reported cause, then run `shopctl backup create` again.",
    ),
    page(
        "backup_old",
        "No backup has completed in two days",
        "Create a backup with `shopctl backup create`. With backup.continuous or backup.every_hours, and workers.enabled, a node that has a destination makes backups by itself.",
    ),
    page(
        "backup_on_same_disk",
        "The backups are on the same disk as the shop's only node",
        "Set backup.s3.url, or mount another machine's disk at backup.directory, and restart the node. If another program copies the directory to another machine, set backup.directory_is_copied instead.",
    ),
    page(
        "backup_off",
        "The shop has no backups",
        "Set backup.passphrase_file and either backup.directory or backup.s3.url in the configuration file, and restart the node. Backups then start by themselves. See docs/backup.md.",
    ),
    page(
        "archive_behind",
        "Recent changes are not in the archive",
        "Fix the reported cause, which is usually a destination that is down or full. The shop keeps selling, and the archive catches up by itself. If the log has grown past backup.max_lag_mb, it starts anew from a backup.",
    ),
    page(
        "restore_unproven",
        "A test restore failed",
        "After damage, the shop archives the image again or backs up anew, and repeats the test. If this finding stays, fix the reported cause and run `shopctl backup test`. Remove a damaged image that the shop no longer has from the archive.",
    ),
    page(
        "backup_lost",
        "An earlier backup is missing from the destination, or truncated",
        "Find out what has changed it, such as a lifecycle rule. If a copy or an earlier version exists, put it back. Otherwise delete its receipt, to accept the loss. The finding then ends within an hour, or with `shopctl backup test`. It also ends when the backup would have expired.",
    ),
    page(
        "backup_past_retention",
        "A manual backup is older than the archive's retention",
        "It still has the personal data and the images that were erased since. The shop removes manual backups only beyond backup.keep. Delete this file and the older ones that `shopctl backup list` shows, or move them elsewhere if you must keep them. The finding then ends within an hour, or with `shopctl backup test`.",
    ),
    page(
        "backup_directories_differ",
        "The nodes back up to different places",
        "The nodes take turns writing the archive, so all need the same destination. Use a bucket or a shared mount, or remove the destination from all nodes but one. If the paths are equal, check that the disk is mounted on each node.",
    ),
    page(
        "backup_passphrases_differ",
        "The nodes encrypt backups with different passphrases",
        "Compare backup.passphrase_file on each node with the copy that you keep elsewhere, and correct it. Restart a node that gets it as a systemd credential. If the newest backup needs another passphrase, the shop then backs up anew.",
    ),
    page(
        "backup_destination_shared",
        "Another shop has backups in this destination",
        "Give each shop its own directory or prefix, and move the other shop's timeline there. If this machine was initialised instead of restored, the other shop is the real one: `shopnode archive list` shows both.",
    ),
    page(
        "shop_runs_twice",
        "The shop was restored, but its old cluster has kept running",
        "Both clusters charge cards and send email. Stop all nodes of one with `systemctl disable --now shopnode`, and check its latest orders. The finding ends an hour after its last change.",
    ),
    page(
        "payments_wait",
        "More than 100 orders are waiting for a payment provider",
        "The card processor is not responding, or no node has both workers.enabled and [payments] configured. See the nodes' logs for details.",
    ),
    page(
        "payments_unreconciled",
        "The card processor may have payments that the restored shop does not know",
        "The shop is reading the processor's payments, refunds and disputes. If this finding stays, the log has the cause. A restricted key must be able to read all three.",
    ),
    page(
        "orders_held",
        "A restore has put orders on hold",
        "A note in each order's history names the changes that the restore has discarded. Enter them again, and then delete the note, in the console or with `shopctl order note delete`. Until then, the order does not ship, so record a lost shipment right after that.",
    ),
    page(
        "payments_to_compare",
        "A connected provider may have payments that the restored shop does not know",
        "The shop cannot list them, so compare the provider's activity with `shopctl payment list`. Refund a payment that has no order at the provider, or enter the order again. The finding ends 25 hours after the restore.",
    ),
    page(
        "payment_unmatched",
        "A payment provider has a payment or refund that is on no order",
        "Look it up at the provider. For an order that a restore has lost, refund the payment there or enter the order again. Then run `shopctl payment resolve ID`.",
    ),
    page(
        "refund_failed",
        "A refund failed, so the shop still has the money",
        "`shopctl order list --refund-failed` lists the orders. Retry a refund with the command that `shopctl order get` shows, or transfer the money and run `shopctl payment mark-refunded`.",
    ),
    page(
        "refund_not_assigned",
        "A refund was made at the payment provider, and the shop does not know what for",
        "Until you say, it has no credit note, and the shop gives back only what it owes either way. Run `shopctl payment classify-refund REFUND items` if it was for a return, a cancellation or a price reduction that is or will be entered. With `goodwill`, it comes on top, and the money that waits is sent. `shopctl order list --refund-waiting` lists the orders.",
    ),
    page(
        "money_waits",
        "A refund waits for the end of a dispute",
        "The bank holds the money. If you win the dispute, the shop sends the refund. If you lose it, the customer has the money already. Do not refund it in another way meanwhile.",
    ),
    page(
        "refund_waits",
        "A payment provider has not accepted a refund after 15 minutes",
        "The shop keeps trying, and `shopctl logs --order NUMBER` shows the cause. Do not refund the money in another way meanwhile, or the customer may get it twice.",
    ),
    page(
        "refund_to_send",
        "A manual payment has to be refunded by staff",
        "`shopctl order list --refund-to-send` lists the orders. Send the money, then record that with `shopctl payment mark-refunded`.",
    ),
    page(
        "tax_fallback",
        "Orders were taxed at the shop's own rates instead of by Stripe Tax",
        "Stripe Tax did not respond, or a node does not have [payments.stripe] configured: the nodes' logs show which. Check the tax on these orders, and add them to your tax return, because they are missing from Stripe's reports. The finding clears one day after the last such order.",
    ),
    page(
        "tax_calculation_refused",
        "Stripe Tax is rejecting carts, so they cannot be ordered",
        "The cause includes Stripe's error and the affected field. Activate Stripe Tax, give the API key access to it, or fix the variant's `tax_category`. The finding clears one day after the last rejection.",
    ),
    page(
        "tax_transactions_wait",
        "Sales or refunds have been waiting for Stripe Tax for more than ten minutes",
        "Fix the error given in the cause, or configure workers.enabled and [payments.stripe] on a node. The shop retries at least once an hour.",
    ),
    page(
        "tax_transaction_failed",
        "The shop has stopped trying to record some orders in Stripe Tax",
        "Stripe rejected these orders for three days. Search Stripe's tax transactions for each order's id, and record the missing transactions manually, including later refunds. The finding clears after one day.",
    ),
    page(
        "vies_requester_invalid",
        "VIES does not recognize the shop's own VAT id",
        "Buyers' VAT ids are still checked, but without the consultation number that proves the check. Fix the id with `shopctl tax set --vat-id`. The finding clears one day after the last such check.",
    ),
    page(
        "vies_blocked",
        "VIES has blocked the shop's IP address, so business customers are charged tax",
        "Ask the European Commission's VIES help desk to unblock the nodes' IP addresses. The finding clears one day after the last rejection.",
    ),
    page(
        "group_behind",
        "A consumer group is more than 10,000 events behind",
        "Start the group's consumers, or add more. `shopctl group get` shows the members and each partition.",
    ),
    page(
        "webhook_failing",
        "A webhook endpoint has failed for over a minute, or keeps rejecting some events",
        "`shopctl webhook deliveries ID --failed` shows its responses. Fix the receiver, or change the URL. The shop retries for as long as it retains the events.",
    ),
    page(
        "webhook_disabled",
        "A webhook endpoint has responded with 410 Gone, and is disabled",
        "Delete the endpoint, or fix the receiver and run `shopctl webhook set ID --enabled true`. It then gets the events that it has missed.",
    ),
    page(
        "webhook_events_expiring",
        "Events that a webhook endpoint has not accepted expire soon, or have expired",
        "Fix, enable or delete the endpoint. To gain time, raise the setting `event_days`.",
    ),
    page(
        "mirror_failing",
        "The copy in PostgreSQL has not been updated for over a minute",
        "The finding has the database's error. Check that the server runs, and that the user in mirror.postgres_file may create the schema. Orders are not affected, and the copy catches up by itself.",
    ),
    page(
        "mail_waits",
        "Emails are more than ten minutes overdue",
        "The shop has no mail server, the server is not accepting messages, or no node has both workers.enabled and [mail] configured. See the nodes' logs for details. The emails remain queued: without a mail server, for three days. To send none, run `shopctl settings set skipped_setup_steps+=email`.",
    ),
    page(
        "mail_failed",
        "More than ten emails have failed within a day, or the last three",
        "`shopctl notification list --status failed` shows the reasons. Resend an email with `shopctl notification retry`.",
    ),
    page(
        "sms_waits",
        "SMS messages are more than ten minutes overdue",
        "The SMS provider is not accepting messages, or no node has both workers.enabled and [sms] configured. See the nodes' logs for details. The messages remain queued.",
    ),
    page(
        "sms_failed",
        "More than ten SMS messages have failed within a day, or the last three",
        "`shopctl sms list --status failed` shows the reasons. Resend a message with `shopctl sms retry`.",
    ),
    page(
        "node_older",
        "A node runs an older release than other nodes",
        "Upgrade the node. `shopctl upgrade node` guides you through the steps.",
    ),
    page(
        "active_version_behind",
        "An admin holds an upgrade that could be finalized",
        "Some fixes of the new release take effect only afterwards. When you no longer need to roll back, run `shopctl upgrade resume`.",
    ),
    page(
        "finalization_failed",
        "The leader cannot finalize an upgrade",
        "It first makes a backup, or a copy on its own disk if it has no destination for backups. Repair the destination or free up space, and it tries again within ten minutes. `shopctl upgrade finalize --without-backup` gives up the way back.",
    ),
    page(
        "offline_method_unnamed",
        "Shoppers who pay later without naming a method will get the limits of one",
        "Once the upgrade is finalized, a guest or customer who sends only the provider `manual` gets the first offline method that fits the order, and is rejected if none does. Check the countries and amounts of your methods, or add one without limits. For more time, run `shopctl upgrade hold`. Orders of staff and API clients are not affected.",
    ),
    page(
        "one_stop_shop_threshold",
        "Sales to other EU member states are near or above 10,000 EUR a year",
        "Once they exceed that in this or the last calendar year, consumers there owe their own country's VAT. Register for the one-stop shop with your tax office, and run `shopctl tax set --one-stop-shop true`. The figure is an estimate from this shop's orders, and is renewed every hour: add what you sell elsewhere.",
    ),
    page(
        "shipping_undecided",
        "The shop ships to every country for free",
        "It sells goods, and has no shipping method. Add one under Settings > Shipping, or with `shopctl shipping import`. If free shipping to everywhere is what you want, run `shopctl settings set skipped_setup_steps+=shipping`.",
    ),
    page(
        "tax_undecided",
        "The shop charges no tax, and nobody has chosen that",
        "It has real orders, or a storefront of your own. Set up tax under Settings > Tax, or with `shopctl tax set`. If you are not registered for tax, press Sell without tax there, or run `shopctl settings set skipped_setup_steps+=tax`.",
    ),
    page(
        "tax_rates_outdated",
        "The tax table has a former standard rate, or wrong or missing rates for a region",
        "`shopctl tax correct --dry-run` lists the corrections, and `shopctl tax correct` applies them. If a former rate applies again, give it that date in `from`. To keep a rate of your own for a region, add it for that area. A shop with an establishment in Jungholz or Mittelberg keeps 19 % with `shopctl tax register AT/6691`.",
    ),
    page(
        "promotion_open_to_guests",
        "The upgrade makes guests sign in for a promotion with a limit per customer",
        "Until the upgrade is finalized, `first_order` and `max_uses_per_customer` do not apply to guests. Afterwards, shoppers must sign in to get such a promotion. To confirm that, run `shopctl promotion set NAME guests=refused`. With `guests=allowed`, guests keep getting it, and the limit will count each email address that they enter.",
    ),
    page(
        "reference_broken",
        "A promotion, an area or a link names something that does not exist",
        "Edit the promotion, the shipping or tax settings, the menu or the home page. If an import has replaced an excluded SKU, exclude the new one, or it is discounted. For a link, you can also add a redirect.",
    ),
    page(
        "authorization_expires",
        "The authorization of an uncaptured payment expires within two days",
        "Capture the payment with `shopctl payment capture`, or cancel the order. After the authorization expires, the card cannot be charged.",
    ),
    page(
        "authorization_ended",
        "An order is confirmed, but its authorization has ended without a capture",
        "Ask the customer to pay again, and use `shopctl order mark-paid` if they pay outside the shop. Or cancel the order, which releases its stock.",
    ),
    page(
        "payment_disputed",
        "A customer has disputed a payment",
        "Submit evidence or accept the dispute at the payment provider before its deadline. Do not refund by other means: the customer gets the money back if the dispute is lost.",
    ),
    page(
        "store_api_open",
        "The storefront is behind a password, but the store API is open to anybody",
        "The password is from before active version 12, when it covered only the pages. If your shoppers use the store API, run `shopctl storefront close --off`: the API stays open. Otherwise finalize the upgrade, and run `shopctl storefront password --generate`: the new password covers the API too.",
    ),
    page(
        "stripe_test_key",
        "The storefront is open, but Stripe has a test key",
        "Connect Stripe with a live key, or protect the storefront with a password while you test. Do not ship orders that are marked as tests.",
    ),
    page(
        "label_stuck",
        "A label has waited 15 minutes for its carrier",
        "The label's `last_error` has the cause, and the shop keeps trying. If the carrier will not come back, look for the label's id in its dashboard, cancel the label there, and run `shopctl label cancel --force`.",
    ),
    page(
        "connection_failing",
        "Calls to a connected payment provider, carrier or extension fail",
        "The finding quotes the last failure, and `shopctl connection get NAME` lists the others. The shop keeps trying its refunds and labels. To keep new orders away from it, run `shopctl connection set NAME --offered false`. The finding ends when the same kind of call succeeds, five minutes after a single failure, or a day after the last of several.",
    ),
    page(
        "connection_test_mode",
        "The storefront is open, but a connected payment provider is in test mode",
        "Connect its live account, stop offering it, or protect the storefront with a password while you test. Do not ship orders that are marked as tests.",
    ),
    page(
        "meta_failing",
        "Purchases do not reach Meta",
        "The finding quotes the reason. If Meta refuses the token, generate a new one for the same pixel in Meta's Events Manager, and save it with `shopctl meta connect`. Purchases are retried for seven days, unless Meta has rejected them as invalid. The finding ends when Meta accepts one, or when the token is replaced or deleted.",
    ),
    page(
        "stripe_refused",
        "Stripe refuses the shop's key or account",
        "The finding quotes Stripe's message. Fix the cause in the Stripe Dashboard, or enter a new key with `shopctl stripe connect`. Then run `shopctl stripe check`. The finding ends when the check passes, or when Stripe accepts the same kind of request.",
    ),
    page(
        "stripe_webhook_silent",
        "Payments succeed at Stripe, but its webhook events do not arrive",
        "Orders are confirmed late, and disputes and refunds from the Stripe Dashboard are not recorded. Open the webhook endpoint in the Dashboard. It needs the address from `shopctl stripe show` and snapshot payloads, and the shop needs its signing secret. The next valid event ends the finding.",
    ),
    page(
        "stripe_balance_low",
        "A refund is waiting because the Stripe balance is too low",
        "Add funds in the Stripe Dashboard, or wait for new payments. Stripe then sends the refund by itself, so do not send it again.",
    ),
    page(
        "pay_later_open",
        "Any guest can reserve stock without paying, for an unlimited time",
        "Choose who may pay later with `shopctl payment pay-later --for`, or set a deadline with `--days`. `--for everyone` keeps the current behavior and clears this finding.",
    ),
    page(
        "file_missing",
        "A private file is missing or damaged on every node that can be reached",
        "Buyers cannot download it. If a node is down, start it: the others copy the file from there. Otherwise upload the file again under the same key, with `shopctl file upload PATH --key KEY --replace`. If you no longer have it, download it from a copy of the shop that `shopnode restore --rehearse` makes.",
    ),
    page(
        "image_missing",
        "An image, a video or a font is missing or damaged on every node that can be reached",
        "The finding names the product or page that shows it. If a node is down, start it: the others copy the file from there. Otherwise upload the same file again, or replace it on that product or page. If you still have the data directory of a removed node, copy its `blobs/` into that of a stopped node, and start that node.",
    ),
    page(
        "read_model_behind",
        "A node's read model is more than five minutes behind, or its rebuild takes that long",
        "Search, filtered lists, reports and SQL on this node are outdated or return 503. Orders are not affected. The node catches up by itself once it has spare CPU time and disk throughput: `shopctl top` shows its load. If this recurs, use a faster machine. Do not restart the node, because it would have to rebuild from the start.",
    ),
    page(
        "read_model_failed",
        "A node cannot write its read model",
        "This node cannot serve search, filtered lists, reports or SQL itself. Orders are not affected. Its log has the cause, which is usually a full disk or wrong permissions on the data directory. Fix the cause: the node retries at least every 30 seconds, and needs no restart.",
    ),
    page(
        "shop_rolled_back",
        "The archive has changes that this shop lacks",
        "The shop's data has gone back in time, for example to a snapshot of its machine. Orders may be missing, and revoked keys may work again. `shopnode archive list` shows both timelines. To return to the old one, restore it with --timeline: the report lists what this discards. To keep this shop, look up what it lacks in a copy from `shopnode restore --rehearse --timeline`. Then move the old timeline's folder, and its files from `shopctl backup create`, out of the destination. Either way ends the finding.",
    ),
    page(
        "stock_scope_missing",
        "An older API key or client can change stock through imports without the scope stock:write",
        "It was created before the upgrade to 0.4, and keeps this right so that its imports continue to work. Create a replacement, with `stock:write` only if it should set stock, and revoke the old one.",
    ),
    page(
        "follower_stuck",
        "A follower is running, but makes no progress",
        "Its carts and orders fail, so it reports that it is not ready. Check its disk, and that it can reach the leader's cluster address over UDP. It returns to service by itself once it makes progress.",
    ),
    page(
        "commits_stalled",
        "The leader makes no progress, so the shop cannot accept orders",
        "A change must reach the disks of a majority of the voters. Check those disks and the network between the voters: `shopctl status` shows the round trips. If only the leader's machine is at fault, stop its node, so that the others elect a leader.",
    ),
    page(
        "elections_repeated",
        "The cluster has lost its leader at least three times in ten minutes",
        "Orders wait or fail during each election. Look for packet loss, paused or overloaded machines, and slow disks. If the round trips in `shopctl status` are long or vary widely, set raft.profile to `wan` on every node.",
    ),
    page(
        "disk_slow",
        "A node needs 100 ms or more for a write to its log",
        "Every order waits for the disks of a majority of the voters. Look for other programs that use this disk, an exhausted IOPS quota, or a failing drive.",
    ),
    page(
        "crash_loop",
        "A node has restarted without a clean shutdown at least three times in ten minutes",
        "Its log shows why it ended. If it shows no error, the process was killed: `journalctl -k -g oom` shows whether memory ran out. The finding ends after ten minutes, or with a clean restart.",
    ),
    page(
        "floating_address_unassigned",
        "No node holds the floating address",
        "Shoppers cannot reach the shop at that address. A move takes about four seconds. A holder must be ready, run shopnode-address, and reach a majority of the voters with release 0.5 or later.",
    ),
    page(
        "floating_address_failing",
        "The floating address does not work on a node",
        "Correct what the finding names on that machine. `systemctl enable --now shopnode-address` starts the service, and `journalctl -u shopnode-address` shows the output of floating.command.",
    ),
    page(
        "majority_in_one_zone",
        "The shop stops if one particular zone fails",
        "Only voters in at least three zones survive the loss of any zone. Add a node in a further zone: the autopilot moves a vote there. If the nodes are not meant to survive the loss of a zone, give all of them the same node.zone.",
    ),
    page(
        "preferred_zone_empty",
        "A preferred zone for the leader has no voter",
        "Compare its spelling with the zones in `shopctl status`. Add a node in that zone, or change the list with `shopctl leader prefer`.",
    ),
    page(
        "quorum_lost",
        "The nodes that respond cannot accept orders",
        "`shopctl status` shows which voters are down or stuck. Start them, or repair the network between them. If only these nodes are cut off, the others may still be selling.",
    ),
    page(
        "alert_undeliverable",
        "Alerts do not reach a destination",
        "Correct the mail server, the address or the URL. A URL with a private address needs outbound.allowed_networks on each node. The finding ends with the next delivery, such as that of `shopctl alert test`.",
    ),
    page(
        "config_differs",
        "Nodes have different values for a setting that must be equal",
        "`shopctl config list` shows each value and its source. Store the right one with `shopctl config set` or `shopctl config adopt NODE`, remove the others from the nodes' files, and restart those nodes.",
    ),
    page("restart_pending", "A node runs with an outdated configuration", "Restart the nodes one at a time."),
    page(
        "config_invalid",
        "A node could not start with its present configuration",
        "Correct the setting that the finding names before you restart the node.",
    ),
    page(
        "guard_rule_ineffective",
        "A guard rule has a condition that requests do not meet",
        "Remove the rule, and add it with a corrected condition. A path is a prefix: write `/products/` instead of `/products/*`.",
    ),
    page(
        "advice_skipped",
        "An extension is skipped when it fails, although it may refuse orders",
        "If it enforces a rule, run `shopctl connection set NAME --on-failure reject`. If it only offers rates, confirm that with `--on-failure continue` once the upgrade is finalized.",
    ),
    page(
        "tax_rate_missing",
        "A tax category has no rate in a place where the shop charges tax",
        "Buyers there pay the standard rate, which may be too much. Decide under Settings > Tax > Missing rates, or with `shopctl tax fill CATEGORY=books`. Instead of `books`, choose `food` for the rates of most foods, or `standard` to confirm the standard rate. You can also add rates of your own.",
    ),
    page(
        "invoices_wait",
        "Invoices wait for an exchange rate or a number",
        "An invoice cannot be changed, so it is issued only when it is complete. Add a month's exchange rate or your SIREN in the invoice settings, and a registration's number in the tax settings. Saving either issues the invoices. If some still wait although nothing is missing, save the settings again.",
    ),
    page(
        "weight_missing",
        "Shipping depends on the weight, and a variant that is for sale has none",
        "It counts as weightless. Enter its weight with `shopctl product variant SKU --weight GRAMS`, or 0 if it does not count. For many variants, export the products, fill in the weights, and import the file.",
    ),
    page(
        "uk_parcels_undecided",
        "The shop cannot tell whether a parcel to Great Britain bears VAT",
        "Above 135 GBP, whoever imports a parcel pays VAT at the border. Say who that is under Settings > Tax, or with `shopctl tax set --uk-importer buyer` or `seller`. This needs active version 12. With `buyer`, each of your currencies needs an exchange rate to GBP: add it with `shopctl invoice rate`.",
    ),
    page(
        "api_key_expiring",
        "An API key expires within 14 days",
        "Create another key with `shopctl client create-key`, and give it to the program that uses this one. Then revoke the old key with `shopctl client revoke-key`, which ends the finding.",
    ),
    page(
        "webhook_events_missed",
        "A webhook endpoint has missed events, because they expired before it accepted them",
        "They cannot be sent any more. Let the receiver read the current records through the API, or import an export. The finding ends a week after the endpoint has skipped them, which a disabled one does once you enable it.",
    ),
];

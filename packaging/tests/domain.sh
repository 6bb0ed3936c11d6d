#!/bin/bash
# The manual's three commands lead to the owner's page over HTTPS. Runs as root in a machine of its own (see `machine`),
# which has no network, and Pebble as its CA.
set -euo pipefail
trap 'echo "FAILED: line $LINENO"; journalctl --no-pager -o cat -u shopnode | tail -30; tail /root/*.log' ERR
cd /root
DATA=/var/lib/shopnode

echo '127.0.0.1 shop.example' >>/etc/hosts
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -out ca.pem -subj /CN=pebble \
  -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE 2>openssl.log
echo '{"pebble": {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
  "certificate": "ca.pem", "privateKey": "ca.key", "httpPort": 80, "tlsPort": 443}}' >pebble.json
PEBBLE_VA_NOSLEEP=1 pebble -config pebble.json >pebble.log 2>&1 &
get() { curl --silent --show-error --fail --max-time 10 --retry 60 --retry-delay 1 --retry-all-errors "$@" 2>>curl.log; }
get --cacert ca.pem https://127.0.0.1:15000/roots/0 >root.pem

dpkg -i /given/1/*.deb
shopnode init --data $DATA --domain shop.example --owner ada@example.com --country US \
  --acme-directory https://127.0.0.1:14000/dir --acme-ca ca.pem >key 2>init.log
systemctl enable --now shopnode

# FILE: the link in it leads to the owner's invitation.
opens() {
  local link
  link=$(grep -o 'https://shop.example/.*' "$1")
  get --cacert root.pem --header 'Origin: https://shop.example' --data "code=${link#*#c=}" "${link%#*}" >page
  grep -q ada@example.com page
}
grep -q 'systemctl enable --now shopnode' init.log
[ "$(grep -c warning init.log || :)" = 0 ]
opens init.log

systemctl stop shopnode
shopnode invite --data $DATA ada@example.com >link
systemctl start shopnode
opens link
[ -z "$(find $DATA ! -type l ! -user shopnode)" ]
[ "$(stat -c '%a %U' /etc/shopnode/shopnode.toml)" = '644 root' ]
echo 'all is well'

#!/bin/bash
# Both units hold a floating address, and only one has the capabilities. Runs as root in a machine of its own (see `machine`).
set -euo pipefail
trap 'echo "FAILED: line $LINENO"; journalctl --no-pager -o cat -u shopnode -u shopnode-address | tail -30' ERR
ADDRESS=10.80.0.100

pid() { systemctl show --value -p MainPID "$1"; }
capabilities() { awk '/^CapEff/ { print $2 }' "/proc/$(pid "$1")/status"; }
serves() { curl --silent --fail --max-time 2 --retry 60 --retry-delay 1 --retry-all-errors --output /dev/null http://$ADDRESS:8080/readyz; }

ip link add eth0 up type veth peer name switch
ip link set switch up
ip address add 10.80.0.1/24 dev eth0
dpkg -i /given/1/*.deb
systemd-analyze verify /usr/lib/systemd/system/shopnode-address.service
systemd-analyze security --no-pager --threshold=25 shopnode-address.service | tail -1
shopnode init --data /var/lib/shopnode --http 0.0.0.0:8080 --floating-address $ADDRESS >/dev/null
systemctl enable --now shopnode shopnode-address
serves
[ "$(capabilities shopnode)" = 0000000000000400 ]         # CAP_NET_BIND_SERVICE
[ "$(capabilities shopnode-address)" = 0000000000003000 ] # CAP_NET_ADMIN and CAP_NET_RAW
runuser -u shopnode-address -- test ! -r /var/lib/shopnode/secrets/seal.key
runuser -u nobody -- test ! -w /run/shopnode-address/socket
[ "$(journalctl -o cat -u shopnode-address | grep -c cannot || :)" = 0 ]

before=$(pid shopnode-address)
dpkg -i /given/2/*.deb
serves
[ "$(pid shopnode-address)" != "$before" ]

dpkg -P shopnode
[ -z "$(ip address show to $ADDRESS)" ]
[ "$(pid shopnode-address)" = 0 ]
[ ! -L /etc/systemd/system/multi-user.target.wants/shopnode-address.service ]
echo 'all is well'

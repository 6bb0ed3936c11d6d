#!/bin/bash
# Three machines run the commands of docs/cluster.md as they stand, but with Pebble as their CA. Their shop then answers over
# HTTPS at one address, also after its holder has stopped. The machines are in a network that has nothing else.
#
#   packaging/tests/cluster.sh DIR     DIR has this script, and the package in 1/
set -euo pipefail
case $1 in
  --machine) # runs each command that appears, until the test ends
    cd /given/1
    echo '10.0.0.100 shop.example' >>/etc/hosts
    until [ -e /shared/end ]; do
      if mv "/shared/$2.command" /root/command 2>/dev/null; then
        HOME=/root SSL_CERT_FILE=/shared/root.pem bash -e /root/command >"/shared/$2.output" 2>&1 && code=0 || code=$?
        echo $code >"/shared/$2.code"
      fi
      sleep 0.1
    done
    exit
    ;;
  --network) ;;
  *) exec unshare --net --mount --propagation private "$0" --network "$1" ;;
esac
here=$(cd "$(dirname "$0")" && pwd) given=$2 shared=$(mktemp -d)
cd "$shared"
trap 'touch end; kill "${pebble:-}" || :; wait; rm -rf "$shared"' EXIT
trap 'echo "FAILED: line $LINENO"; tail ./*.output ./*.log; on 1 "journalctl -o cat -n 30 -u shopnode -u shopnode-address"' ERR

# MACHINE COMMANDS
on() {
  rm -f "$1.code"
  echo "$2" >next && mv next "$1.command"
  timeout 180 sh -c "until [ -s $1.code ]; do sleep 0.1; done"
  cat "$1.output"
  return "$(cat "$1.code")"
}
# NUMBER: that block of commands in the manual.
block() { awk -v wanted="$1" '/^```/ { fences++; next } fences == 2 * wanted - 1' "$here/../../docs/cluster.md"; }
get() { curl --silent --show-error --fail --noproxy '*' --max-time 3 --retry 90 --retry-delay 1 --retry-all-errors "$@" 2>>curl.log; }
holders() { for n in 1 2 3; do [ -z "$(ip -n "m$n" address show to 10.0.0.100)" ] || echo $n; done; }

mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns
echo '10.0.0.100 shop.example' >hosts && mount --bind hosts /etc/hosts
ip link set lo up
ip link add switch up type bridge
ip address add 10.0.0.254/24 dev switch
for n in 1 2 3; do
  ip netns add "m$n"
  ip link add "port$n" up master switch type veth peer eth0 netns "m$n"
  ip -n "m$n" address add "10.0.0.$n/24" dev eth0
  ip -n "m$n" link set eth0 up
  LIMIT=600 NETWORK=/run/netns/m$n SHARED=$shared "$here/machine" "$given" cluster.sh --machine $n >"$n.log" 2>&1 &
done

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ca.key -out ca.pem -subj /CN=pebble \
  -addext subjectAltName=IP:10.0.0.254 -addext basicConstraints=CA:FALSE 2>openssl.log
echo '{"pebble": {"listenAddress": "10.0.0.254:14000", "managementListenAddress": "10.0.0.254:15000",
  "certificate": "ca.pem", "privateKey": "ca.key", "httpPort": 80, "tlsPort": 443}}' >pebble.json
PEBBLE_VA_NOSLEEP=1 pebble -config pebble.json >pebble.log 2>&1 &
pebble=$!
get --cacert ca.pem https://10.0.0.254:15000/roots/0 >root.pem

[ "$(block 1 | wc -l) $(block 2 | wc -l)" = '3 3' ]
on 1 "$(block 1 | sed 's#shopnode init#& --acme-directory https://10.0.0.254:14000/dir --acme-ca /shared/ca.pem#')" >init.log
mapfile -t tokens < <(grep -o 'shopnode-join_\S*' init.log)
for n in 2 3; do on $n "$(block 2 | sed "s/TOKEN/${tokens[n - 2]}/")" >"join$n.log"; done
[ "$(cat init.log join?.log | grep -c '^warning' || :)" = 0 ]
get --cacert root.pem https://shop.example/readyz
on 1 "$(block 3 | head -1)"
on 1 "until [ \$(shopctl member list | grep -cw voter) = 3 ]; do sleep 1; done"
on 1 "$(block 3)"
on 1 "[ \$(stat -c %a /root/shopnode-admin.key) = 600 ]"

for stop in 'systemctl stop shopnode' 'systemctl kill --signal STOP shopnode shopnode-address'; do
  holder=$(holders)
  on "$holder" "$stop"
  get --cacert root.pem https://shop.example/console/login >/dev/null
  [[ $(holders) =~ ^[123]$ && $(holders) != "$holder" ]]
  on "$holder" 'systemctl restart shopnode shopnode-address'
  get "http://10.0.0.$holder/readyz"
done
echo 'all is well'

#cloud-config
# Sets up one machine of a shop with cloud-init. Written for Debian; with rpm, only the installation differs. Set each
# machine's own addresses below.
#
# The first machine creates the shop and writes the admin API key to /root/shopnode-admin.key. The others join: put a
# join token into the file shopnode-token, and the address of any node into shopnode-peer. Each machine needs its own
# token (`shopctl token create`; single-use, valid for an hour). Machines may boot in any order: a joining machine waits
# up to ten minutes for its peer.
#
# Running this again, e.g. after a reboot or an upgrade, leaves an existing node unchanged. To keep the shop online,
# restart one machine at a time. Continue when `curl http://ADDRESS:8080/readyz` returns 200 and `shopctl status` shows
# no lag.

write_files:
  - path: /etc/shopnode/shopnode.toml
    permissions: '0644'
    content: |
      # Only what differs from the defaults: see shopnode(8) and /usr/share/doc/shopnode.
      [node]
      zone = "rack-1"
      [http]
      listen = "10.0.0.11:8080"
      trusted_proxies = ["10.0.0.2/32", "10.0.0.3/32"]
      [cluster]
      name = "shop"
      listen = "10.0.0.11:7080"
  # On a machine that joins:
  # - { path: /root/shopnode-token, permissions: '0600', content: "…" }
  # - { path: /root/shopnode-peer, content: "10.0.0.11:7080" }
  - path: /root/set-up-shopnode
    permissions: '0700'
    content: |
      #!/bin/sh
      set -eu
      umask 077
      curl --fail --silent --show-error --location --retry 5 --output /tmp/shopnode.deb \
        https://packages.example/shopnode.deb
      # Keep the configuration file written above.
      DEBIAN_FRONTEND=noninteractive apt-get install --yes -o Dpkg::Options::=--force-confold /tmp/shopnode.deb
      rm /tmp/shopnode.deb
      if [ ! -e /var/lib/shopnode/FORMAT ]; then
        if [ -e /root/shopnode-token ]; then
          tries=0
          until runuser -u shopnode -- shopnode join "$(cat /root/shopnode-peer)" --data /var/lib/shopnode \
            </root/shopnode-token; do
            # Exit code 3: the peer is not reachable yet. Other errors are permanent.
            [ $? = 3 ] && [ $tries -lt 120 ] || exit 1
            tries=$((tries + 1))
            sleep 5
          done
          rm /root/shopnode-token
        else
          runuser -u shopnode -- shopnode init --data /var/lib/shopnode >/root/shopnode-admin.key
        fi
      fi
      systemctl enable --now shopnode

runcmd:
  - [/root/set-up-shopnode]

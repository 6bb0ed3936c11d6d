# Shared by the maintainer scripts of both formats. `packaging/build` prepends this file to each script.

SERVICE=shopnode.service
ADDRESS_SERVICE=shopnode-address.service
DATA=/var/lib/shopnode
CONFIG=/etc/shopnode

systemd_runs() { [ -d /run/systemd/system ]; }

add_user() { # NAME HOME
  getent passwd "$1" >/dev/null || useradd --system --user-group --home-dir "$2" --no-create-home --shell /usr/sbin/nologin "$1"
}

# Creates the users, the data directory and the link to the configuration. Nothing is enabled, started or initialized:
# the admin decides whether this machine creates a shop or joins one.
make_room() {
  if command -v systemd-sysusers >/dev/null; then
    systemd-sysusers shopnode.conf
  else
    add_user shopnode "$DATA"
    add_user shopnode-address /
    usermod --append --groups shopnode-address shopnode
  fi
  if command -v systemd-tmpfiles >/dev/null; then
    systemd-tmpfiles --create shopnode.conf
  else
    mkdir -p "$DATA" && chown shopnode:shopnode "$DATA" && chmod 0700 "$DATA"
    [ -e "$DATA/config.toml" ] || ln -s "$CONFIG/shopnode.toml" "$DATA/config.toml"
  fi
}

after_install() {
  make_room
  if systemd_runs; then systemctl daemon-reload; fi
}

# Restarts a running node: it drains, hands over leadership and the floating address, and comes back with the new release.
after_upgrade() {
  make_room
  if systemd_runs; then
    systemctl daemon-reload
    systemctl try-restart "$SERVICE" "$ADDRESS_SERVICE"
  fi
}

# The services stay enabled, in case the package is reinstalled.
before_removal() {
  if systemd_runs; then systemctl stop "$SERVICE" "$ADDRESS_SERVICE"; fi
}

# The shop's data and modified configuration are kept.
after_removal() {
  if systemd_runs; then systemctl daemon-reload; fi
}

# Keeps the users, so that their UIDs are not reused, and a node's data, which may be the only copy of a shop.
after_purge() {
  if [ -e "$DATA/FORMAT" ]; then
    echo "$DATA has the data of a shop, and was kept. To delete it for good, run: rm -rf $DATA" >&2
  else
    rm -rf "$DATA"
  fi
  rm -rf "$CONFIG"
  rm -f "/etc/systemd/system/multi-user.target.wants/$SERVICE" "/etc/systemd/system/multi-user.target.wants/$ADDRESS_SERVICE"
}

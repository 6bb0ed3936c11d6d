# Shared by the maintainer scripts of both formats. `packaging/build` prepends this file to each script.

SERVICE=shopnode.service
DATA=/var/lib/shopnode
CONFIG=/etc/shopnode

systemd_runs() { [ -d /run/systemd/system ]; }

# Creates the user, the data directory and the link to the configuration. Nothing is enabled, started or initialized:
# the admin decides whether this machine creates a shop or joins one.
make_room() {
  if command -v systemd-sysusers >/dev/null; then
    systemd-sysusers shopnode.conf
  elif ! getent passwd shopnode >/dev/null; then
    useradd --system --user-group --home-dir "$DATA" --no-create-home --shell /usr/sbin/nologin shopnode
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

# Restarts a running node: it drains, hands over leadership, and comes back with the new release.
after_upgrade() {
  make_room
  if systemd_runs; then
    systemctl daemon-reload
    systemctl try-restart "$SERVICE"
  fi
}

# The service stays enabled, in case the package is reinstalled.
before_removal() {
  if systemd_runs; then systemctl stop "$SERVICE"; fi
}

# The shop's data and modified configuration are kept.
after_removal() {
  if systemd_runs; then systemctl daemon-reload; fi
}

# Removes everything except the user, so that its UID is not reused.
after_purge() {
  rm -rf "$DATA" "$CONFIG"
  rm -f "/etc/systemd/system/multi-user.target.wants/$SERVICE"
}

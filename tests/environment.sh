# shellcheck shell=bash
# Installs what tests need. For scripts that have changed to the root of the repository: `. tests/environment.sh`.
# Several scripts may call these functions at the same time.

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export SHOPNODE_TEST_PYTHON=$target/counterparts/bin/python
export SHOPNODE_TEST_NODE_MODULES=$target/counterparts-node/node_modules
# Has Node.js only if the machine's own is missing or too old.
export PATH=$target/nodejs/bin:$PATH

# Waits for a lock, and holds it until the calling subshell exits.
lock() { # NAME
  mkdir -p "$target"
  exec 9>"$target/$1.lock"
  flock 9
}

is_installed() { # PACKAGE
  dpkg-query --status "$1" 2>/dev/null | grep -x 'Status: .* installed' >/dev/null
}

# Installs the Debian packages whose commands are missing, in one call of apt. A library is named by its package.
debian() ( # COMMAND[:PACKAGE]...
  missing=()
  for wanted; do
    command -v "${wanted%:*}" >/dev/null || is_installed "${wanted#*:}" || missing+=("${wanted#*:}")
  done
  [ ${#missing[@]} != 0 ] || exit 0
  lock apt
  # A package must not start its service on this machine (policy-rc.d(8)).
  policy=/usr/sbin/policy-rc.d
  if [ ! -e $policy ]; then
    trap 'rm -f $policy' EXIT
    printf '#!/bin/sh\nexit 101\n' >$policy && chmod 0755 $policy
  fi
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
)

# Creates the virtual environment target/NAME, and again when the list of packages changes.
python_environment() ( # NAME REQUIREMENTS
  name=$1 wanted=$2 home=$target/$1
  lock "$name"
  cmp -s "$wanted" "$home/requirements.txt" && exit
  python3 -m venv --clear "$home" 2>/dev/null || {
    debian python3-venv
    /usr/bin/python3 -m venv --clear "$home"
  }
  "$home/bin/pip" install --quiet --disable-pip-version-check -r "$wanted"
  cp "$wanted" "$home/requirements.txt"
)

find_conda() { command -v micromamba || command -v mamba || command -v conda; }

# Installs Node.js 26 and npm as target/nodejs, unless the machine has them. Debian's own Node.js is older.
node_js() (
  major=26 home=$target/nodejs
  lock nodejs
  found=$(node --print 'parseInt(process.versions.node)' 2>/dev/null) || found=0
  [ "$found" -ge $major ] && command -v npm >/dev/null && exit
  rm -rf "$home"
  if conda=$(find_conda); then
    "$conda" create --quiet --yes --prefix "$home" --override-channels --channel conda-forge nodejs=$major >&2
  else
    # Any npm can install the release's binary, which the package `node` has.
    debian npm
    npm install --prefix "$home" --silent --no-audit --no-fund node@$major npm
    ln -s node_modules/.bin "$home/bin"
  fi
)

# Installs the counterparts from npm, and again when their list changes.
node_environment() (
  wanted=tests/counterparts/package.json home=$target/counterparts-node
  node_js
  lock counterparts-node
  cmp -s "$wanted" "$home/installed" && exit
  rm -rf "$home" && mkdir -p "$home" && cp "$wanted" "$home/package.json"
  npm install --prefix "$home" --silent --no-audit --no-fund --no-package-lock
  cp "$wanted" "$home/installed"
)

# Installs a program from conda-forge as target/NAME/bin/NAME.
conda_environment() ( # NAME
  lock "$1"
  [ ! -x "$target/$1/bin/$1" ] || exit 0
  if ! conda=$(find_conda); then
    echo "$1 is missing: install micromamba, mamba or conda, which can install it" >&2
    exit 1
  fi
  "$conda" create --quiet --yes --prefix "$target/$1" --override-channels --channel conda-forge "$1" >&2
)

# Prints the path of veraPDF. Debian has no package of it, so a missing one is installed from conda-forge.
verapdf_path() (
  command -v verapdf && exit
  home=$target/verapdf
  conda_environment verapdf || exit
  # The environment has its own Java.
  # shellcheck disable=SC2016 # The script expands them.
  printf '#!/bin/sh\nPATH="%s/bin:$PATH" exec verapdf "$@"\n' "$home" >"$home/run"
  chmod +x "$home/run"
  echo "$home/run"
)

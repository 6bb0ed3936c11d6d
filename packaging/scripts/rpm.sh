# $1 is the number of versions of the package that remain installed afterwards. rpm has no purge: data and modified
# configuration are kept. `packaging/build` splits this file at the lines that name the scriptlets.

#: post
if [ "$1" -eq 1 ]; then after_install; else after_upgrade; fi
#: preun
if [ "$1" -eq 0 ]; then before_removal; fi
#: postun
if [ "$1" -eq 0 ]; then after_removal; fi

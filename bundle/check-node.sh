#!/bin/sh
# Fails, with the remedy, if this Linux cannot run the Node in ./node_modules. The loader's own error names no
# package, and without glibc it only says that the file was not found.
for node in node_modules/node-linux-*/bin/node; do
  [ -e "$node" ] || continue
  said=$(LC_ALL=C "$node" -v 2>&1 </dev/null) && exit 0
done
[ -n "${said+tried}" ] || exit 0

case $said in
  *libatomic*) why='needs libatomic. Install libatomic1 (Debian, Ubuntu) or libatomic (Fedora, RHEL)' ;;
  *libstdc++*) why='needs a recent libstdc++. Install libstdc++6 (Debian, Ubuntu) or libstdc++ (Fedora, RHEL)' ;;
  *GLIBC_*) why='needs glibc 2.28 or later. Use a newer distribution or the container image' ;;
  *'not found'* | *'No such file'*)
    why='needs glibc, which systems with musl, such as Alpine, lack. Use another distribution or the container image' ;;
  *) why='does not run on this system' ;;
esac
printf 'Holdfast cannot be installed: its Node %s.\n%s\n' "$why" "$said" | head -n 2 >&2
exit 1

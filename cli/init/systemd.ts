/* The units of a host, confined like those of examples/deploy, and the script that installs its files. */
import { readBindAddress } from '../../shared/io/net/bind-address.ts'
import { hostAndPort } from '../../shared/replication/remedies.ts'
import { maxmemoryCommand } from '../core/local/memory-share.ts'
import { addressesOf } from './configuration.ts'
import { unitLinesFor } from './paths.ts'
import { CONFIG_DIRECTORY, type Plan, PROXY_FILE, type Service, TLS_FILES, USER } from './plan.ts'

export function unitOf(
  { program, services }: Plan,
  { kind, port, unit, configFile }: Service,
  wishes: readonly string[],
): string {
  // With the dash, a server also starts while the directory of its backups is missing.
  const backups =
    kind === 'server' ? /^backup-to "?(\/[^"\n]*)/m.exec(wishes.toReversed().join('\n'))?.[1] : undefined
  // Units stop in reverse order, and a primary's handover needs the sentinels.
  const sentinel = kind === 'server' ? services.find(each => each.kind === 'sentinel') : undefined
  // Loading takes as long as it takes, and so do a handover and a save at the end.
  const timeout = kind === 'server' ? 'infinity' : '30'
  // Without its socket unit, the proxy opens the port itself.
  const socket = kind === 'proxy' ? ` ${unit}.socket` : ''
  const ofPaths = kind === 'server' ? unitLinesFor(unit, wishes) : []
  const [dir, writable] =
    kind === 'proxy'
      ? ['', '']
      : [
          ` --dir /var/lib/${unit}`,
          `StateDirectory=${unit}
StateDirectoryMode=0750
ReadWritePaths=${CONFIG_DIRECTORY}${backups === undefined ? '' : ` -${backups}`}
`,
        ]
  return `# Written by \`holdfast init\`. Change it with \`systemctl edit ${unit}\`.
[Unit]
Description=Holdfast ${kind} on port ${port}
After=network-online.target${sentinel ? ` ${sentinel.unit}.service` : ''}${socket}
Wants=network-online.target${socket}
StartLimitIntervalSec=0

[Service]
Type=notify
User=${USER}
Group=${USER}
ExecStart=${program} ${kind} ${CONFIG_DIRECTORY}/${configFile} --supervised systemd${dir}
Restart=always
RestartSec=${kind === 'proxy' ? '100ms' : 1}
TimeoutStartSec=${timeout}
TimeoutStopSec=${timeout}
LimitNOFILE=65536
CacheDirectory=${unit}
Environment=NODE_COMPILE_CACHE=/var/cache/${unit}
${writable}${ofPaths.map(line => `${line}\n`).join('')}ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
NoNewPrivileges=yes
CapabilityBoundingSet=
UMask=0077

[Install]
WantedBy=multi-user.target
`
}

/**
 * systemd holds the proxy's port while it restarts. The socket lasts only while its service is wanted: a
 * connection must not start a proxy that an operator has stopped.
 */
export function socketOf({ hasNames }: Plan, { host, port }: Service): string {
  const addresses = addressesOf(host, hasNames).split(' ').map(readBindAddress)
  return `# Written by \`holdfast init\`. The addresses must be those of ${CONFIG_DIRECTORY}/${PROXY_FILE}.
[Unit]
Description=Holdfast proxy's port ${port}
StopWhenUnneeded=yes

[Socket]
${addresses.map(each => `ListenStream=${hostAndPort(each.host, port)}\n`).join('')}BindIPv6Only=ipv6-only
FreeBind=yes
Backlog=4096
TriggerLimitIntervalSec=0
`
}

/** The proxy does not start with a socket that its file does not name, and that file may have been edited. */
function socketInstallation({ unit }: Service): string {
  return `places() { grep -aiE '^(bind|port|tls-port) ' "$1"; }
if [ "$(places ${PROXY_FILE})" = "$(places $etc/${PROXY_FILE})" ]; then
  unit=${unit}.socket
  cmp -s "$unit" "$system/$unit" || put_unit
else
  echo "$etc/${PROXY_FILE} has other addresses, so ${unit}.socket was not installed."
fi
`
}

/** Another CA would cut the running processes off from the other hosts. */
const INSTALL_TLS = `if [ "$mode" != --replace ] && [ -e $etc/${TLS_FILES.ca} ] &&
  ! cmp -s ${TLS_FILES.ca} $etc/${TLS_FILES.ca}; then
  fail "$etc/${TLS_FILES.ca} is another CA than that of these files, so nothing was installed."
fi
own -d -m 0750 $etc/tls
own -m 0600 ${Object.values(TLS_FILES).join(' ')} $etc/tls/
`

/** The configuration files that a script of `installerOf` installs. */
export function installedConfigs(installer = ''): string[] {
  return /^for file in ([\w. -]+); do$/m.exec(installer)?.[1]?.split(' ') ?? []
}

/** plan.ts admits no character in a host or the program that a shell would act on. */
export function installerOf({ program, services, tls }: Plan, host: string): string {
  const own = services.filter(each => each.host === host)
  const proxy = own.find(({ kind }) => kind === 'proxy')
  // A replica has to hold what its primary holds, so the host with the most servers decides for all.
  const servers = services.filter(({ kind }) => kind === 'server')
  const most = Math.max(
    1,
    ...Map.groupBy(servers, each => each.host)
      .values()
      .map(({ length }) => length),
  )
  return `#!/bin/sh
# Installs the files of ${host}, and starts its units. Run it there as root; it may be run again.
# --update restarts the processes whose settings have changed; --replace is for a host that has never joined.
set -eu
trap 'exit 1' HUP INT TERM
mode=\${1:-}
cd -- "$(dirname -- "$0")"
# Where systemd looks for a program.
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
etc=${CONFIG_DIRECTORY}
units='${own.map(({ unit }) => `${unit}.service`).join(' ')}'
fail() { echo "$*" >&2; exit 1; }
own() { install -o ${USER} -g ${USER} "$@"; }
system=/etc/systemd/system
# A unit says where its server may write, so it changes only together with the settings.
put_unit() {
  install -m 0644 "$unit" "$system/$unit.next"
  mv "$system/$unit.next" "$system/$unit"
  systemctl daemon-reload
}

case $mode in '' | --update | --replace) ;; *) fail 'This takes only --update or --replace.' ;; esac
[ "$(id -u)" = 0 ] || fail 'Run this as root.'
[ -d /run/systemd/system ] || fail 'This host does not run systemd.'
program=$(command -v ${program}) ||
  fail 'systemd would not find ${program}: install it for the whole machine, or see init --program.'
for file in "$program" $(command -v node); do
  case $(readlink -f "$file") in
    /home/* | /root/*) fail "$file is in a home directory, which the units cannot read." ;;
  esac
done
"$program" --version >/dev/null || fail 'The units could not run this: install Node for the whole machine.'

id ${USER} >/dev/null 2>&1 ||
  useradd --system --user-group --home-dir /nonexistent --no-create-home --shell /bin/false ${USER}
${tls ? INSTALL_TLS : ''}own -d -m 0750 $etc
# A server without a limit gets its share of this host's memory.
maxmemory=$(${maxmemoryCommand(most)})
set -- $units
for file in ${own.map(({ configFile }) => configFile).join(' ')}; do
  unit=$1
  shift
  [ -e "$system/$unit" ] || put_unit
  if [ ! -e "$etc/$file" ] || [ "$mode" = --replace ]; then
    [ ! -e "$etc/$file" ] || systemctl stop "$unit"
    (umask 077 && cp "$file" next)
    case $file in
      redis*) grep -aqE '^(maxmemory|include) ' next || echo "maxmemory \${maxmemory}mb" >>next ;;
    esac
    own -m 0600 next "$etc/$file"
    rm next
  elif [ ! -e "$file.set" ] || cmp -s "$file.set" "$etc/$file.set"; then
    echo "$etc/$file stays as it is: it has the present roles and secrets."
  elif [ "$mode" = --update ]; then
    # A process that runs may rewrite its file. That has the roles, so a full disk must leave it whole.
    trap 'systemctl start "$unit"' EXIT
    # The proxy does not, and keeps its port only through a restart.
    if [ "$file" = ${PROXY_FILE} ]; then begin=restart; else begin=start; systemctl stop "$unit"; fi
    # Its owner could have made it a link to a file that only root may read.
    (umask 077 && dd if="$etc/$file" of=former iflag=nofollow status=none)
    own -m 0600 former "$etc/$file.former"
    (umask 077 && grep -aviE "^($(head -n 1 "$file.set")) " former >next && sed 1d "$file.set" >>next)
    own -m 0600 next "$etc/$file.next"
    install -m 0644 "$system/$unit" "$system/$unit.former"
    put_unit
    mv "$etc/$file.next" "$etc/$file"
    trap - EXIT
    systemctl $begin "$unit" || {
      mv "$etc/$file.former" "$etc/$file"
      mv "$system/$unit.former" "$system/$unit"
      systemctl daemon-reload
      systemctl restart "$unit"
      fail "$unit does not start with the new settings, and has its former ones; see journalctl -u $unit."
    }
    rm "$etc/$file.former" "$system/$unit.former" former next
    echo "$unit has the new settings."
  else
    echo "$etc/$file stays as it is, and lacks new settings: update.sh gives them to one host at a time."
    continue
  fi
  cmp -s "$unit" "$system/$unit" || put_unit
  [ ! -e "$file.set" ] || own -m 0600 "$file.set" $etc/
done
${proxy ? socketInstallation(proxy) : ''}systemctl enable --now $units
echo "Started: $units"
`
}

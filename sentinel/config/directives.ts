/**
 * The general directives of a sentinel. Its file may contain any directive of redis.conf, because a Redis
 * Sentinel is the same program and writes several of them there itself. Directives that affect a sentinel are
 * validated like a server's; the others (server-directives.ts) are accepted and left unchanged.
 *
 * Defaults differ from a server's in the same way as in Redis: port 26379, protected-mode off.
 */
import { type Directive, directive } from '../../shared/config/directive.ts'
import { journalDirectives } from '../../shared/config/journal.ts'
import {
  bool,
  integer,
  LONG_MAX,
  list,
  memory,
  octal,
  oneOf,
  text,
  UINT_MAX,
} from '../../shared/config/kinds.ts'
import { logDirectives } from '../../shared/config/log.ts'
import { syslogDirectives } from '../../shared/config/syslog.ts'
import { tlsDirectives } from '../../shared/config/tls.ts'
import { serverDirectives } from './server-directives.ts'

const MIB = 1024 * 1024

/** Addresses to listen on; the list may be empty. */
const addresses = list({
  word: 'addresses',
  parse: argv => (argv.length === 1 && argv[0] === '' ? [] : [...argv]),
  lines: value => [{ text: value.join(' '), force: false }],
})

const own: readonly Directive[] = [
  directive({ name: 'port', kind: integer(0, 65535), default: '26379' }),
  ...tlsDirectives,
  directive({
    name: 'tls-verify-hostnames',
    kind: bool(),
    default: 'no',
    ignored: 'names in certificates are not checked, so `yes` is refused with `tls-replication`',
  }),
  directive({ name: 'bind', kind: addresses, default: '* -::*' }),
  directive({ name: 'bind-source-addr', kind: text(), default: '' }),
  directive({ name: 'unixsocket', kind: text(), default: '' }),
  directive({ name: 'unixsocketperm', kind: octal(0o777), default: '0' }),
  directive({ name: 'protected-mode', kind: bool(), default: 'no' }),
  directive({ name: 'tcp-backlog', kind: integer(0), default: '511' }),
  directive({ name: 'tcp-keepalive', kind: integer(0), default: '300' }),
  directive({ name: 'timeout', kind: integer(0), default: '0' }),
  directive({ name: 'maxclients', kind: integer(1, UINT_MAX), default: '10000' }),
  directive({ name: 'client-query-buffer-limit', kind: memory(MIB), default: '1gb' }),
  directive({ name: 'proto-max-bulk-len', kind: memory(MIB), default: '512mb' }),
  directive({ name: 'requirepass', kind: text(), default: '', flags: ['sensitive'] }),
  directive({
    name: 'anonymous-discovery',
    kind: bool(),
    default: 'no',
    about: 'clients without a login may [find the primary](security.md#finding-the-primary-without-a-login)',
  }),
  directive({ name: 'aclfile', kind: text({ keepEmpty: true }), default: '' }),
  directive({ name: 'acllog-max-len', kind: integer(0, LONG_MAX), default: '128' }),
  directive({
    name: 'acl-pubsub-default',
    kind: oneOf(['allchannels', 'resetchannels']),
    default: 'resetchannels',
  }),
  directive({ name: 'pidfile', kind: text(), default: '' }),
  directive({ name: 'dir', kind: text(), default: '' }),
  directive({
    name: 'loglevel',
    kind: oneOf(['debug', 'verbose', 'notice', 'warning', 'nothing']),
    default: 'notice',
  }),
  directive({ name: 'logfile', kind: text({ keepEmpty: true }), default: '' }),
  ...syslogDirectives,
  directive({ name: 'always-show-logo', kind: bool(), default: 'no' }),
  directive({ name: 'daemonize', kind: bool(), default: 'no' }),
  directive({ name: 'supervised', kind: oneOf(['upstart', 'systemd', 'auto', 'no']), default: 'no' }),
  directive({ name: 'set-proc-title', kind: bool(), default: 'yes' }),
  directive({
    name: 'proc-title-template',
    kind: text(),
    default: '{title} {listen-addr} {server-mode}',
  }),
  directive({ name: 'control-port', kind: integer(0, 65535), default: '0' }),
  directive({ name: 'control-bind', kind: addresses, default: '127.0.0.1' }),
  directive({ name: 'control-token', kind: text(), default: '', flags: ['sensitive'] }),
  directive({ name: 'control-tls', kind: bool(), default: 'no' }),
  directive({ name: 'control-anonymous-reads', kind: bool(), default: 'no' }),
  directive({ name: 'control-hosts', kind: addresses, default: '' }),
  ...logDirectives,
  ...journalDirectives,
]

/** Any arguments: stored, but not interpreted. */
const anything = list({ word: 'anything', parse: argv => [...argv], lines: () => [] })

/** Secrets stay secrets where they have no effect. */
const SECRETS = ['masterauth', 'masteruser']

const others: readonly Directive[] = serverDirectives.map(({ names: [name, ...alias], usual, reason }) =>
  directive({
    name,
    alias,
    kind: anything,
    default: usual,
    ignored: reason,
    flags: SECRETS.includes(name) ? ['sensitive'] : [],
  }),
)

export const sentinelDirectives: readonly Directive[] = [...own, ...others]

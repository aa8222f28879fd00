/** The process: identity, log, pid file, signals, requests to the operating system. */

import { type Directive, directive } from '../../../shared/config/directive.ts'
import { journalDirectives } from '../../../shared/config/journal.ts'
import { bool, integer, oneOf, someOf, text } from '../../../shared/config/kinds.ts'
import { logDirectives } from '../../../shared/config/log.ts'
import { syslogDirectives } from '../../../shared/config/syslog.ts'
import { oomScores, titleTemplate } from '../kinds.ts'

const NO_AFFINITY = 'the server places its threads itself; limit it with taskset or a cpuset'

function saveOrNot(chosen: readonly string[]): string | null {
  const both = chosen.includes('save') && chosen.includes('nosave')
  return both ? "shutdown options SAVE and NOSAVE can't be used simultaneously" : null
}

function onSignal(name: string): Directive {
  return directive({
    name,
    kind: someOf('default', ['save', 'nosave', 'now', 'force'], saveOrNot, ['safe', 'failover']),
    default: 'default',
    about:
      '`failover`: a primary first hands over to a replica; ' +
      '`safe`: a primary of a cluster does not shut down while it has slots',
  })
}

function cpuList(name: string, alias: string): Directive {
  return directive({ name, alias, kind: text(), default: '', flags: ['immutable'], ignored: NO_AFFINITY })
}

export const general = [
  directive({ name: 'daemonize', kind: bool(), default: 'no', flags: ['immutable'] }),
  directive({
    name: 'supervised',
    kind: oneOf(['upstart', 'systemd', 'auto', 'no']),
    default: 'no',
    flags: ['immutable'],
  }),
  directive({ name: 'pidfile', kind: text(), default: '', flags: ['immutable'] }),
  directive({ name: 'databases', kind: integer(1), default: '16', flags: ['immutable'] }),
  directive({
    name: 'loglevel',
    kind: oneOf(['debug', 'verbose', 'notice', 'warning', 'nothing']),
    default: 'notice',
  }),
  directive({ name: 'logfile', kind: text({ keepEmpty: true }), default: '', flags: ['immutable'] }),
  ...logDirectives,
  ...journalDirectives,
  directive({
    name: 'journal-file',
    kind: text({ check: name => (name === '' ? 'it must not be empty' : null) }),
    default: 'journal.events',
    flags: ['immutable'],
    about: "this server's copy of the journal, relative to `dir`",
  }),
  directive({
    name: 'hide-user-data-from-log',
    kind: bool(),
    default: 'yes',
    ignored: 'keys and values are never logged',
  }),
  ...syslogDirectives,
  directive({ name: 'always-show-logo', kind: bool(), default: 'no', flags: ['immutable'] }),
  directive({ name: 'set-proc-title', kind: bool(), default: 'yes', flags: ['immutable'] }),
  directive({
    name: 'proc-title-template',
    kind: titleTemplate,
    default: '{title} {listen-addr} {server-mode}',
  }),
  directive({
    name: 'locale-collate',
    kind: text({ keepEmpty: true }),
    default: '',
    ignored: 'SORT ALPHA compares bytes',
  }),
  directive({
    name: 'ignore-warnings',
    kind: text({ keepEmpty: true }),
    default: '',
    ignored: 'the warnings that it silences do not exist here',
  }),
  directive({ name: 'shutdown-timeout', kind: integer(0), default: '10' }),
  onSignal('shutdown-on-sigint'),
  onSignal('shutdown-on-sigterm'),
  directive({
    name: 'crash-log-enabled',
    kind: bool(),
    default: 'yes',
    ignored: 'a crash is reported by Node',
  }),
  directive({
    name: 'crash-memcheck-enabled',
    kind: bool(),
    default: 'yes',
    ignored: 'a crash is reported by Node',
  }),
  directive({
    name: 'use-exit-on-panic',
    kind: bool(),
    default: 'no',
    flags: ['hidden'],
    ignored: 'a crash is reported by Node',
  }),
  directive({
    name: 'enable-debug-assert',
    kind: bool(),
    default: 'no',
    flags: ['immutable', 'hidden'],
    ignored: 'there are no assertions that could be left out',
  }),
  directive({
    name: 'debug-context',
    kind: text({ keepEmpty: true }),
    default: '',
    flags: ['hidden'],
    ignored: 'a crash is reported by Node',
  }),
  directive({
    name: 'watchdog-period',
    kind: integer(0),
    default: '0',
    flags: ['hidden'],
    ignored: 'there is no software watchdog',
  }),
  directive({
    name: 'oom-score-adj',
    kind: oneOf(['no', 'yes', 'relative', 'absolute'], { relative: 'yes' }),
    default: 'no',
  }),
  directive({
    name: 'oom-score-adj-values',
    kind: oomScores,
    default: '0 200 800',
  }),
  directive({
    name: 'disable-thp',
    kind: bool(),
    default: 'yes',
    flags: ['immutable'],
  }),
  cpuList('server_cpulist', 'server-cpulist'),
  cpuList('bio_cpulist', 'bio-cpulist'),
  cpuList('aof_rewrite_cpulist', 'aof-rewrite-cpulist'),
  cpuList('bgsave_cpulist', 'bgsave-cpulist'),
]

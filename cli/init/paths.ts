/* The directives that name a path, and what a server's unit must allow for them. */
import { Mistake } from '../core/errors/mistake.ts'
import { CONFIG_DIRECTORY, type Plan } from './plan.ts'

/** Files that other programs use too. */
const OUTPUTS = /^(logfile|pidfile|unixsocket)$/
const STATE = /^(aclfile|(journal|cluster-config|shared-config-state)-file)$/
const INPUTS = /^(include|backup-(to|.*-file)|tls-.*-(file|dir))$/

const PLAIN = /^(?!(.*\/)?\.\.(\/|$))[\w./-]+$/
/** A unit cannot see these, or has its own. */
const HIDDEN = /^\/+(home|root|tmp|var\/+tmp|run\/+user)(\/|$)/
/** systemd makes such a directory for a unit. */
const MANAGED = /^\/(var\/log|(?:var\/)?run)\/([\w-][\w./-]*)\/[\w.-]+$/

/** @throws Mistake if a server could not use that path under its unit */
export function checkPath({ services, shards }: Plan, name: string, path: string): void {
  const isOutput = OUTPUTS.test(name)
  if (path === '' || (name === 'backup-to' && path.startsWith('s3:'))) return
  const isPlain = PLAIN.test(path) && !HIDDEN.test(path)
  if (INPUTS.test(name) && !(isPlain && (path.startsWith('/') || name.startsWith('tls-'))))
    throw new Mistake(`${name} needs a plain absolute path on the hosts, outside /home, /root and /tmp.`)
  if (!isOutput && !STATE.test(name)) return
  if (isPlain && (!path.includes('/') || path === '/dev/null')) return
  if (shards > 0 && name !== 'logfile' && name !== 'aclfile')
    throw new Mistake(`The nodes of a host would share that ${name}; give a name without a directory.`)
  const own = shards > 0 ? [] : [`/var/lib/${services.find(({ kind }) => kind === 'server')!.unit}`]
  const directories = [...own, CONFIG_DIRECTORY]
  const directory = path.slice(0, path.lastIndexOf('/'))
  if (isPlain && (directories.includes(directory) || (isOutput && MANAGED.test(path)))) return
  const places = [...(isOutput ? ['/var/log/<directory>', '/run/<directory>'] : []), ...directories]
  throw new Mistake(
    `The servers' units may not write that ${name}. Give a name without a directory, which is kept beside ` +
      `the data, or a file in ${places.join(' or ')}.`,
  )
}

/** What the unit of a server needs for these lines of its configuration. */
export function unitLinesFor(unit: string, wishes: readonly string[]): string[] {
  const paths = new Map(wishes.map(line => line.split(' ') as [string, string]))
  const lines = [...paths].flatMap(([name, path]) => {
    // The log is opened before the server changes its directory.
    if (name === 'logfile' && /^[\w.-]+$/.test(path)) return [`WorkingDirectory=/var/lib/${unit}`]
    const [, root, directory] = (OUTPUTS.test(name) && MANAGED.exec(path)) || []
    if (root === undefined) return []
    return [`${root === 'var/log' ? 'Logs' : 'Runtime'}Directory=${directory}`]
  })
  return [...new Set(lines)]
}

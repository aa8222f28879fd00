/**
 * Translates the sentinel's events into plain words. Events that matter only in the log have no translation.
 */
import { shortenPods } from './pod-names.ts'

export interface LoggedEvent {
  id: number
  /** ISO 8601. */
  at: string
  level: 'notice' | 'warning'
  text: string
}

export interface Told {
  id: number
  at: Date
  text: string
  /** The text in the log. */
  raw: string
  tone: 'good' | 'bad' | 'neutral'
  /** The master that the event is about, '' when there is none. */
  master: string
  /** Whether the master has another primary from this event on. */
  switched: boolean
}

/** `+sdown slave 10.0.0.2:6379 10.0.0.2 6379 @ mymaster 10.0.0.1 6379`, or with a master as the instance. */
const ABOUT = /^([+-][\w-]+) (master|slave|sentinel) (\S+) (\S+) (\S+)(?: @ (\S+) \S+ \S+)?(.*)$/
const KINDS: Record<string, string> = { master: 'The primary', slave: 'Replica', sentinel: 'Sentinel' }

type Words = (who: string, more: string) => [text: string, tone: Told['tone']]

const WORDS: Record<string, Words> = {
  '+sdown': who => [`${who} does not answer`, 'bad'],
  '-sdown': who => [`${who} answers again`, 'good'],
  '+odown': (_, more) => [`The sentinels agree that the primary is down${quorum(more)}`, 'bad'],
  '-odown': () => ['The sentinels no longer take the primary for down', 'good'],
  '+reboot-behind': () => ['The primary came back without its data', 'bad'],
  '+reinstate-master': () => ['No replica can take over, so the primary gets its role back', 'neutral'],
  '+follow-leader': who => [`Too few sentinels answer, and the servers have elected ${who}`, 'neutral'],
  '+slave': who => [`${who} was found`, 'neutral'],
  '+sentinel': who => [`${who} was found`, 'neutral'],
  '+reboot': who => [`${who} was restarted`, 'neutral'],
  '+try-failover': () => ['A failover begins', 'neutral'],
  '+elected-leader': () => ['This sentinel leads the failover', 'neutral'],
  '+selected-slave': who => [`${who} is to be the new primary`, 'neutral'],
  '+promoted-slave': who => [`${who} took over`, 'good'],
  '+slave-reconf-done': who => [`${who} follows the new primary`, 'neutral'],
  '+convert-to-slave': who => [`${who} was a primary, and is told to follow`, 'neutral'],
  '+fix-slave-config': who => [`${who} is told to follow the right primary`, 'neutral'],
  '+failover-end': () => ['The failover is complete', 'good'],
  '+failover-end-for-timeout': () => ['The failover timed out; some replicas do not follow yet', 'bad'],
  '-failover-abort-no-good-slave': () => ['The failover was aborted: no replica is fit to take over', 'bad'],
  '-failover-abort-not-elected': () => ['The failover was aborted: this sentinel was not elected', 'neutral'],
  '-failover-abort-master-is-back': () => ['The failover was called off: the primary is back', 'good'],
  '-failover-abort-master-timeout': () => ['The failover was aborted: the primary did not hand over', 'bad'],
  '-failover-abort-slave-timeout': () => ['The failover was aborted: the replica did not take over', 'bad'],
}

/** Null for events that do not belong in the timeline. */
export function told({ id, at, text: raw }: LoggedEvent): Told | null {
  const base = { id, at: new Date(at), raw, switched: false }
  const line = shortenPods(raw)
  const moved = /^\+switch-master (\S+) (\S+) (\S+) (\S+) (\S+)$/.exec(line)
  if (moved !== null) {
    const [, master = '', host, port, newHost, newPort] = moved
    const text = `${newHost}:${newPort} is the primary now, in the place of ${host}:${port}`
    return { ...base, text, tone: 'good', master, switched: true }
  }
  if (/^[+-]tilt /.test(line)) {
    const entered = line.startsWith('+')
    const text = entered ? 'This sentinel stalled, and only watches for now' : 'This sentinel acts again'
    return { ...base, text, tone: entered ? 'bad' : 'good', master: '' }
  }
  const about = ABOUT.exec(line)
  if (about === null) return null
  const [, name = '', kind = '', label = '', host, port, at2, more = ''] = about
  const words = WORDS[name]?.(kind === 'master' ? 'The primary' : `${KINDS[kind]} ${host}:${port}`, more)
  if (words === undefined) return null
  return { ...base, text: words[0], tone: words[1], master: at2 ?? label }
}

/** ` #quorum 2/2` */
function quorum(more: string): string {
  const found = /#quorum (\d+)\/(\d+)/.exec(more)
  return found === null ? '' : ` (${found[1]} votes, ${found[2]} needed)`
}

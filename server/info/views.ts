/** The control plane's views of a server, as plain values. Text from users is decoded as UTF-8. */
import { describeClient } from '../../shared/client/describe.ts'
import type { InfoField } from '../../shared/info/field.ts'
import { infoLines } from '../../shared/info/info.ts'
import type { Subject } from './subject.ts'

/** The values of some INFO fields; a value that looks like a number becomes one. */
export function infoValues(
  fields: readonly InfoField<Subject>[],
  subject: Subject,
): Record<string, string | number> {
  return Object.fromEntries(infoLines(fields, subject).map(line => fieldOf(line, ':')))
}

/** Splits `name=value` at the first `sign`. */
function fieldOf(text: string, sign: string): [name: string, value: string | number] {
  const at = text.indexOf(sign)
  const value = text.slice(at + 1)
  return [text.slice(0, at), /^-?\d{1,15}(\.\d+)?$/.test(value) ? Number(value) : value]
}

/** The fields of CLIENT LIST. */
export function clientViews({ server, wallMs }: Subject, limit: number): Record<string, string | number>[] {
  const views: Record<string, string | number>[] = []
  for (const client of server.clients.byId.values()) {
    if (views.length === limit) break
    const fields = describeClient(client, wallMs, 0).split(' ')
    views.push(Object.fromEntries(fields.map(field => fieldOf(utf8(field), '='))))
  }
  return views
}

/** Newest first. */
export function slowLogView({ server }: Subject, limit: number) {
  return server.callLogs.slow.entries.slice(0, limit).map(({ id, at, value, args, addr, name }) => ({
    id,
    at: new Date(at * 1000).toISOString(),
    microseconds: value,
    command: args.map(utf8),
    client: addr,
    client_name: utf8(name),
  }))
}

const PERCENTILES = [50, 99, 99.9]

export function latencyView({ context, server }: Subject) {
  const timed = [...context.commands.entries()].filter(({ latency }) => latency !== null)
  return {
    /** LATENCY HISTORY contains spikes of at least latency-monitor-threshold. */
    threshold_milliseconds: server.latency.threshold,
    spikes: [...server.latency.events].map(([event, { max, samples }]) => ({
      event,
      max_milliseconds: max,
      samples: samples.map(({ at, ms }) => ({ at: new Date(at * 1000).toISOString(), milliseconds: ms })),
    })),
    commands: timed.map(({ name, calls, latency }) => ({
      command: name,
      calls,
      percentiles_microseconds: Object.fromEntries(PERCENTILES.map(p => [`p${p}`, latency!.percentile(p)])),
    })),
  }
}

/** What HOTKEYS counted; null before its first session. */
export function hotKeysView({ server, wallMs }: Subject) {
  const session = server.hotKeys.current(wallMs)
  if (session === null) return null
  const { options, startedAt, active } = session
  const top = (of: typeof session.cpu) => of.top(options.count).map(({ item, count }) => [utf8(item), count])
  return {
    active,
    started_at: new Date(startedAt).toISOString(),
    seconds: session.duration(wallMs) / 1000,
    by_microseconds: options.cpu ? Object.fromEntries(top(session.cpu)) : null,
    by_bytes: options.net ? Object.fromEntries(top(session.net)) : null,
  }
}

export function utf8(latin1: string): string {
  return Buffer.from(latin1, 'latin1').toString('utf8')
}

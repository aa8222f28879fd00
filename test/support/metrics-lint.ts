/* `promtool check metrics` on the text of a scrape, and the findings that are accepted. */
import { spawnSync } from 'node:child_process'

const NO_TOTAL = 'counter metrics should have "_total" suffix'
const ABBREVIATED = 'metric names should not contain abbreviated units'

/** The common Redis exporter has these names, with the same types, and dashboards made for it ask for them. */
export const KNOWN_FINDINGS = [
  `redis_aof_current_rewrite_duration_sec ${ABBREVIATED}`,
  `redis_aof_last_rewrite_duration_sec ${ABBREVIATED}`,
  `redis_dump_payload_sanitizations ${NO_TOTAL}`,
  `redis_io_threaded_reads_processed ${NO_TOTAL}`,
  `redis_io_threaded_writes_processed ${NO_TOTAL}`,
  'redis_migrate_cached_sockets_total non-counter metrics should not have "_total" suffix',
  `redis_rdb_current_bgsave_duration_sec ${ABBREVIATED}`,
  `redis_rdb_last_bgsave_duration_sec ${ABBREVIATED}`,
  'redis_sentinel_master_setting_down_after_milliseconds use base unit "seconds" instead of "milliseconds"',
  `redis_total_error_replies ${NO_TOTAL}`,
  `redis_total_reads_processed ${NO_TOTAL}`,
  `redis_total_writes_processed ${NO_TOTAL}`,
  `redis_unexpected_error_replies ${NO_TOTAL}`,
]

/** promtool's exit codes for a text that it can parse: without findings, and with some. */
const PARSED = [0, 3]

/** A line for each finding. Throws if promtool cannot parse the text. */
export function lint(text: string): string[] {
  const { error, status, stderr } = spawnSync('promtool', ['check', 'metrics'], {
    input: text,
    encoding: 'utf8',
  })
  if (status === null || !PARSED.includes(status)) throw new Error(`promtool: ${stderr || error}`)
  return stderr.split('\n').filter(Boolean)
}

/** promtool passes over a metric without samples, so this gives one to each that has none. */
export function withAllSampled(text: string): string {
  return text.replaceAll(/^# TYPE (\w+) (\w+)\n(?!\w)/gm, (line, name, type) => {
    return `${line}${name}${type === 'histogram' || type === 'summary' ? '_count' : ''} 0\n`
  })
}

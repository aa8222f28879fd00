/** `log-format json`, by pino. It is a part of the bundle that is loaded with the first such line. */
import { type DestinationStream, type Logger, pino } from 'pino'

export function jsonLogger<Level extends string>(
  customLevels: Record<Level | 'debug', number>,
  { pid, now, role }: { pid: number; now: () => Date; role: () => string },
  sink: DestinationStream,
): Logger<Level | 'debug', true> {
  return pino(
    {
      customLevels,
      useOnlyCustomLevels: true,
      level: 'debug',
      base: { pid },
      timestamp: () => `,"time":"${now().toISOString()}"`,
      mixin: () => ({ role: role() }),
      formatters: { level: label => ({ level: label }) },
    },
    sink,
  )
}

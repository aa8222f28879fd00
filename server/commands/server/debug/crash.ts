/**
 * DEBUG ASSERT, PANIC, OOM and SEGFAULT: end the process as a real fault would, with a report in the log;
 * SEGFAULT ends it with the signal.
 */
import { assert } from '../../../../shared/bytes/assert.ts'
import type { DebugSubcommand } from './subcommand.ts'

const ANY = Number.POSITIVE_INFINITY

export const crashes: DebugSubcommand[] = [
  {
    name: 'ASSERT',
    least: 2,
    most: ANY,
    summary: 'Ends the process as a broken invariant would.',
    run: () => assert(false, '1 == 2'),
  },
  {
    name: 'OOM',
    least: 2,
    most: ANY,
    summary: 'Ends the process as a failed allocation would.',
    run() {
      throw new Error(`Out Of Memory allocating ${2n ** 63n - 1n} bytes!`)
    },
  },
  {
    name: 'PANIC',
    least: 2,
    most: ANY,
    summary: 'Ends the process as an unexpected exception would.',
    run() {
      throw new Error('called by Unittest')
    },
  },
  {
    name: 'SEGFAULT',
    least: 2,
    most: ANY,
    summary: 'Ends the process with the signal SIGSEGV.',
    run({ server }) {
      server.logger.warning('=== REDIS BUG REPORT START: Cut & paste starting from here ===')
      server.logger.warning('Redis crashed by signal: 11, si_code: 0')
      server.logger.warning('=== REDIS BUG REPORT END. ===')
      server.parts.world.fault()
    },
  },
]

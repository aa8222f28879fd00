/** What a new stream remembers of idempotent producers (XADD IDMP); XCFGSET changes it for one stream. */

import { directive } from '../../../shared/config/directive.ts'
import { integer } from '../../../shared/config/kinds.ts'

export const streams = [
  directive({ name: 'stream-idmp-duration', kind: integer(1, 86_400), default: '100' }),
  directive({ name: 'stream-idmp-maxsize', kind: integer(1, 10_000), default: '100' }),
]

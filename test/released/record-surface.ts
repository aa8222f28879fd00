/* Writes surface.txt anew. Run it after `make dist`: node test/released/record-surface.ts */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { surfaceOf } from './survey.ts'
import { here } from './tree.ts'

const lines = [...new Set(await surfaceOf(here))].sort()
writeFileSync(join(import.meta.dirname, 'surface.txt'), `${lines.join('\n')}\n`)

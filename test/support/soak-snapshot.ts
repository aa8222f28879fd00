/*
 * `make soak-snapshot`: runs storms (`snapshot-storm.ts`) with new seeds for some minutes. The exit code is 1
 * when a file does not contain the data of its start, or a fault has harmed the data or the last file.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FAULTS, type Fault, Storm } from './snapshot-storm.ts'

const minutes = Number(process.argv[2])
const directory = mkdtempSync(join(tmpdir(), 'holdfast-soak-'))
let seed = Number(process.env.HOLDFAST_SEED ?? Date.now() % 1_000_000)
let saves = 0
let failed = 0
const faults = Object.keys(FAULTS) as Fault[]
try {
  for (const until = performance.now() + minutes * 60_000; performance.now() < until; seed++) {
    const storm = new Storm(seed, directory)
    for (let n = 0; n < 4; n++, saves++) {
      const difference = await storm.save(n % 2 === 1)
      if (difference !== null) throw new Error(`HOLDFAST_SEED=${seed}, save ${n + 1}: ${difference}`)
      const fault = faults[n]
      if (fault === undefined) continue
      const harm = await storm.fail(fault)
      if (harm !== null) throw new Error(`HOLDFAST_SEED=${seed}, ${fault}: ${harm}`)
      failed++
    }
    const { evicted, expired } = storm.keyspace.state
    console.log(
      `seed ${seed}: the worker found ${storm.found} records, the main thread copied ${storm.copied}; ` +
        `${evicted} keys were evicted, ${expired} expired; ${storm.shaker.moved} blocks moved`,
    )
  }
  console.log(`${saves} saves held what was there when they began; ${failed} with a fault changed nothing`)
} catch (error) {
  console.error((error as Error).message)
  process.exitCode = 1
} finally {
  rmSync(directory, { recursive: true, force: true })
}
process.exit()

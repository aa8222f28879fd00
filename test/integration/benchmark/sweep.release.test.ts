// The sweep of `make bench` leaves no command out, and the server accepts its cases. No figure is looked at.
import { afterAll, expect, test } from 'vitest'
import { readOptions } from '../../benchmark/options.ts'
import { commandsOf, nameOf, sizes } from '../../benchmark/sweep/case.ts'
import { sweepReport } from '../../benchmark/sweep/report.ts'
import { dropFixtures, startRunner } from '../../benchmark/sweep/runner.ts'
import { suites, unmeasured } from '../../benchmark/sweep/suites.ts'
import { sweep } from '../../benchmark/sweep/sweep.ts'
import { Trial } from '../../benchmark/sweep/trial.ts'
import { hasOracles } from '../../support/oracles.ts'
import { plain } from '../../support/reply.ts'
import { stopAll } from '../../support/server-process.ts'

afterAll(stopAll)

const start = (isCluster: boolean) => startRunner({ name: 'Holdfast', maker: 'holdfast' }, isCluster)
const [standalone, cluster] = await Promise.all([start(false), start(true)])

test('every command has either a case or a reason to have none', async () => {
  const names = (plain(await standalone.admin.send('COMMAND', 'LIST')) as string[]).map(name =>
    name.toLowerCase(),
  )
  const measured = new Set(suites.flatMap(suite => suite.cases.flatMap(commandsOf)))
  const excused = Object.values(unmeasured).flatMap(names => names.split(' '))
  expect(names.filter(name => !measured.has(name)).sort()).toEqual(excused.sort())
})

test('every case can be repeated without an error reply', async () => {
  const failures: string[] = []
  for (const suite of suites) {
    const runner = suite.group === 'cluster' ? cluster : standalone
    for (const each of suite.cases) {
      const trial = new Trial(runner, each, suite, sizes.small)
      try {
        for (const count of [1, Math.min(2, trial.most)]) await trial.run(count)
      } catch (error) {
        failures.push(`${nameOf(each)}: ${error}`)
      }
      await trial.end()
    }
    await dropFixtures(runner)
  }
  expect(failures).toEqual([])
})

test.skipIf(!hasOracles)('a case is compared with the first peer that accepts it', async () => {
  const options = readOptions('--cases llen,arlen,bf.card --sizes small --quick --rounds 1'.split(' '))
  const results = await sweep(options.sweep)
  expect(results.map(({ name, peer, failure }) => [name, peer, failure])).toEqual([
    ['LLEN list', 'Valkey 9.1', undefined],
    ['ARLEN array', 'Redis 8.8', undefined],
    ['BF.CARD bloom', undefined, undefined],
  ])
})

test('the report has the worst case first, the growth and the geometric mean', () => {
  const text = sweepReport([
    { name: 'FAST', group: 'set', size: 'large', peer: 'P', times: [[1], [2], [2]] },
    { name: 'SLOW', group: 'set', size: 'large', peer: 'P', times: [[16], [2], [2]] },
    { name: 'SLOW', group: 'set', size: 'huge', peer: 'P', times: [[320], [20], [20]] },
  ]).replace(/ +/g, ' ')
  expect(text).toContain('| SLOW | set | 8.00x | 16.00 | 2.00 | P | 1.00x |\n| FAST | set | 0.50x |')
  expect(text).toContain('| SLOW | set | 20.00x | 10.00x | 16.00x |')
  expect(text).toContain('| large | all | 2 | 2.00x | 1 of 2 | 1.00x | 0 of 2 |')
})

/* What the sampler makes of the INFO that a sentinel has anyway. */
import { expect, test } from 'vitest'
import { Sampler } from '../../../shared/control/sampler.ts'

test('an INFO that a failover has outdated is not plotted again', () => {
  const overheard = { info: 'role:master\r\nused_memory:1', at: 5 }
  const open = () => Promise.reject(new Error('frozen'))
  const sampler = new Sampler(() => [{ address: 'a:1', overheard, open }])
  sampler.tick()
  overheard.at = 0
  sampler.tick()
  expect(sampler.series(0)['a:1'].load).toHaveLength(1)
  sampler.close()
})

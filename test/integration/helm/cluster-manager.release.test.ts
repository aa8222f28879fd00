/* The manager and the nodes of a cluster as real processes. */
import { expect, onTestFinished, test } from 'vitest'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { freePorts } from '../../support/free-port.ts'
import { LocalRelease } from '../../support/kubernetes/local-release.ts'
import { stateIn } from '../../support/kubernetes/manager.ts'
import { binding } from '../../support/kubernetes/manifest.ts'

const NODES = [0, 1, 2].map(shard => `holdfast-shard-${shard}-0`)
const SECRET = 'another-secret-of-the-bus'

test('after a change of cluster.secret, a node that restarts finds the others', async () => {
  const release = new LocalRelease()
  onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') console.log(Object.values(release.logs).join('\n'))
    await release.remove()
  })
  const port = await freePorts(3)
  const values = {
    cluster: { enabled: true, busPort: port + 2 },
    server: { port, controlPort: port + 1, replicas: 1, config: { 'warm-up': 'no' } },
    'proxy.enabled': false,
  }
  const ask = (pod: string, line: string): Promise<string> =>
    Conversation.open({ host: release.addressOf(pod), port }, 60_000, ['', binding(release.objects).password])
      .then(talk => talk.ask(...line.split(' ')).finally(() => talk.close()))
      .then(String, String)
  const expectOfAll = async (line: string, text: string): Promise<void> => {
    for (const pod of NODES) await expect.poll(() => ask(pod, line)).toContain(text)
  }

  release.apply(values)
  for (const { name } of release.pods) await release.start(name)
  await expectOfAll('CLUSTER INFO', 'cluster_state:ok')
  release.isReady = true
  await expect.poll(() => stateIn(release.objects)!.stage).toBe('serving')

  release.apply({ ...values, 'cluster.secret': SECRET })
  await expectOfAll('CONFIG GET cluster-secret', SECRET)
  await release.replace(NODES[2])
  await expect.poll(() => ask(NODES[2], 'CLUSTER INFO')).toMatch(/cluster_state:ok.*pong_received:\d/s)
})

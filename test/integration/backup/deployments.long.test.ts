/* Backups of whole deployments: `holdfast up`, and the chart with its pods as local processes. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { Kubernetes } from '../../support/kubernetes/kubernetes.ts'
import { find, render } from '../../support/kubernetes/manifest.ts'
import { hasSeaweedFs, SeaweedFs } from '../../support/seaweedfs.ts'
import { startHoldfast } from '../../support/servers.ts'
import { ask, directory, holdfast } from '../cli/tool.ts'
import { up } from '../deploy/running-up.ts'
import { clusterValues, sentinelValues } from '../helm/pod-values.ts'

test("a newcomer's FLUSHALL is undone with one command, also after a failover", async () => {
  await up('data', ['--port', await freePorts(3), '--sentinel-port', await freePorts(3)])
  await holdfast('cli', 'set', 'greeting', 'hello')
  await holdfast('cli', 'flushall')
  expect((await holdfast('failover')).code).toBe(0)
  expect(await holdfast('restore', '--before-flush')).toMatchObject({ code: 0 })
  expect((await holdfast('cli', 'get', 'greeting')).out).toBe('hello\n')
  expect((await holdfast('status')).out).toMatch(/backups in \S+data\/backups, by .*: restorable up to/)
})

test.skipIf(!hasSeaweedFs)(
  'a release starts from a backup, and a cluster from its backup',
  { timeout: 400_000 },
  async () => {
    await using weed = new SeaweedFs(join(directory, 'weed'))
    await weed.start('shop', 'id', 'secret')
    const files = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', key: 'k'.repeat(32) }
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
    const store = `backup-to s3://shop/0\nbackup-s3-endpoint ${weed.endpoint}\nbackup-credentials-file ${directory}`
    const first = await startHoldfast({
      config: `shared-config yes\n${store}\nbackup-key-file ${directory}/key`,
    })
    await expect.poll(() => ask(first, 'INFO')).toContain('backup_last_snapshot_time:1')
    await ask(first, 'MSET a 1 b 2 c 3', 'ACL SETUSER shop on >pw ~* +get')
    expect(await holdfast('backups', 'verify', '-p', first.port)).toMatchObject({ code: 0 })
    const data = Object.fromEntries(Object.entries(files).map(([name, text]) => [name, btoa(text)]))
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, data }
    const releases = [
      [await sentinelValues(), 'holdfast-0', 'Restored 3 keys'],
      [{ ...(await clusterValues()), 'server.replicas': 1 }, null, 'Restored 1 key'],
    ]
    for (const [at, [values, pod, result]] of releases.entries()) {
      const manifest = render({
        ...values,
        'auth.usersSecret': '',
        'server.sharedConfig': 'yes',
        'backup.to': `s3://shop/${at + 1}`,
        'backup.restore.from': `s3://shop/${at}`,
        'backup.s3.endpoint': weed.endpoint,
        'backup.credentialsSecret': 'store',
        'backup.keySecret': 'store',
      })
      const kubernetes = new Kubernetes([...manifest, secret])
      try {
        await kubernetes.install()
        const { output } = await kubernetes.runOnce(find(manifest, 'Pod', 'holdfast-restore'))
        expect(output).toMatch(new RegExp(`${result} .*Restored 1 user`, 's'))
        if (pod === null) continue
        const target = [`${kubernetes.pod(pod).ip}:${values['server.port']}`, '-a', values['auth.password']]
        expect((await holdfast('backups', 'verify', ...target)).out).toContain('loaded 3 keys')
      } finally {
        await kubernetes.close()
      }
    }
  },
)

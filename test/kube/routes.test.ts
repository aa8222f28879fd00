/* With no value but the image, each way of installing gives the same appliance. */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { chartDirectory } from '../support/kubernetes/manifest.ts'
import { countDuring } from './counter.ts'
import { type Release, useRelease } from './release.ts'

const WHOLE = { quorumWrites: 'durable', proxies: 2 }

async function expectWhole(release: Release): Promise<void> {
  await release.readBinding()
  expect([await release.modes(), new URL(release.url).hostname]).toEqual([WHOLE, release.service('proxy')])
  expect(await countDuring(release, crypto.randomUUID(), async () => {})).toEqual({ wrong: [], closed: 0 })
}

describe('plain manifests', () => {
  const release = useRelease('manifests', {}, 'manifests')
  const versions = () => release.kubectl('get sts,deploy,pdb -o jsonpath={..metadata.generation}')

  test('are the same each time, and a second apply changes nothing', async () => {
    await release.install()
    await expectWhole(release)
    expect(await release.manifests()).toBe(await release.manifests())
    const before = [await versions(), await release.secret('holdfast-binding')]
    await release.kubectl('diff -f -', await release.manifests())
    await release.apply('upgrade')
    expect([await versions(), await release.secret('holdfast-binding')]).toEqual(before)
  })

  test('move to helm and back with their password, and no pod restarts', async () => {
    const state = async () => [release.url, (await release.pods()).map(({ containerId }) => containerId)]
    const before = await state()
    release.route = 'helm'
    await release.install('--take-ownership', '--force-conflicts')
    await release.helm('test')
    release.route = 'manifests'
    await release.upgrade()
    await expectWhole(release)
    expect(await state()).toEqual(before)
  })
})

describe('a dependency', () => {
  const release = useRelease('dependency', {})

  test('that an upgrade adds', async () => {
    const parent = mkdtempSync(join(tmpdir(), 'holdfast-shop-'))
    onTestFinished(() => rmSync(parent, { recursive: true }))
    writeFileSync(join(parent, 'Chart.yaml'), '{apiVersion: v2, name: shop, version: 1.0.0}')
    await release.helm('install', parent)
    cpSync(chartDirectory, join(parent, 'charts/holdfast'), { recursive: true })
    await release.helm('upgrade', parent, '--set', 'holdfast.image.tag=current')
    await expectWhole(release)
  })
})

describe('Roles of the user', () => {
  const release = useRelease('roles', { 'tls.enabled': true })

  test('that are those of the chart', async () => {
    const objects = (await release.manifests()).split(/^---$/m)
    await release.kubectl('apply -f -', objects.filter(text => /^kind: Role/m.test(text)).join('---'))
    release.values = { ...release.values, 'rbac.create': false }
    await release.install()
    await release.helm('test')
    await expectWhole(release)
    expect(await release.pods('manager')).toHaveLength(1)
  })
})

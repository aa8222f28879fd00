/* .ci/prepare as root, on a PATH whose package manager and services are scripts that only take notes. */
import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'

test('it stops only the services that its installation has started', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'holdfast-prepare-'))
  // Redis and HAProxy are installed, and a Prometheus runs from elsewhere.
  const scripts = {
    id: 'echo 0',
    'apt-get': '',
    'redis-server': '',
    haproxy: '',
    service: 'if [ "$2" = stop ]; then echo "$1" >>stopped; else [ "$1" = prometheus ]; fi',
  }
  for (const tool of ['bash', 'mktemp', 'rm', 'tr']) scripts[tool] = `exec /usr/bin/${tool} "$@"`
  for (const [name, text] of Object.entries(scripts))
    writeFileSync(join(folder.path, name), `#!/bin/sh\n${text}\n`, { mode: 0o700 })
  const env = { PATH: folder.path, HOME: folder.path }
  spawnSync(join(import.meta.dirname, '../../../.ci/prepare'), { cwd: folder.path, env })
  expect(readFileSync(join(folder.path, 'stopped'), 'utf8')).toBe('redis-sentinel\nprometheus-alertmanager\n')
})

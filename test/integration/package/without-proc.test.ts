/* What stands in for /proc on macOS. Each script runs in a namespace that hides a part of it. */
import { execFileSync } from 'node:child_process'
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { obstacle } from '../../lab/sandbox.ts'
import { root } from './processes.ts'

const top = mkdtempSync(join(tmpdir(), 'holdfast-without-proc-'))
afterAll(() => rmSync(top, { recursive: true }))

function evaluate(hidden: string, file: string, expression: string, env = {}): unknown {
  const script = `const it = await import('./${file}'); console.log(JSON.stringify(${expression}))`
  const shell = ['sh', '-c', `mount -t tmpfs none ${hidden} && exec "$@"`, 'sh']
  const user = process.getuid() === 0 ? [] : ['--map-root-user']
  const words = [...user, '--mount', ...shell, process.execPath, '--input-type=module', '-e', script]
  return JSON.parse(execFileSync('unshare', words, { cwd: root, env: { ...process.env, ...env } }).toString())
}

test.skipIf(obstacle())('the boot ID is kern.bootsessionuuid, or unknown', () => {
  const id = '0A1B2C3D-0000-4000-8000-00000000FFFF'
  const input = `#include <string.h>
    int sysctlbyname(const char *name, void *value, size_t *size, void *next, size_t next_size) {
      if (strcmp(name, "kern.bootsessionuuid") || *size < 37 || next || next_size) return -1;
      memcpy(value, "${id}", *size = 37);
      return 0;
    }`
  const library = join(top, 'sysctl.so')
  execFileSync('cc', ['-shared', '-fPIC', '-o', library, '-x', 'c', '-'], { input })
  const bootId = env =>
    evaluate('/proc/sys/kernel/random', 'server/io/process/system-process.ts', 'it.bootId()', env)
  expect(bootId({ LD_PRELOAD: library })).toBe(id)
  expect(bootId({})).toBe('')
})

test.skipIf(obstacle())("an appliance's processes are known by their directories and open files", () => {
  const path = join(top, 'a pid file')
  const fd = openSync(path, 'w')
  onTestFinished(() => closeSync(fd))
  const ask = `[it.commandLine, it.workingDirectory, it.openFiles].map(ask => ask(${process.pid}))`
  expect(evaluate('/proc/$$', 'cli/core/io/processes.ts', ask)).toEqual([
    expect.stringContaining('node'),
    process.cwd(),
    expect.arrayContaining([path]),
  ])
})

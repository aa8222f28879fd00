/* The package, installed from a git URL: npm builds it in its clone. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { INSTALL_MS, project, top } from './npm-projects.ts'
import { ask, eventually, outputOf, root, start } from './processes.ts'

/** A repository with one commit: the files of this checkout as they are now. */
async function repository() {
  const directory = join(top, 'holdfast.git')
  const git = (...args) =>
    outputOf('git', [`--git-dir=${directory}`, `--work-tree=${root}`, ...args], { cwd: root })
  await outputOf('git', ['init', '--quiet', '--bare', directory])
  await git('add', '--all')
  await git(
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@localhost',
    'commit',
    '--no-gpg-sign',
    '-qm',
    'All',
  )
  return directory
}

test(
  'from git: holdfast up replaces a dead primary, holdfast down stops it, and it keeps its ports',
  async ({ onTestFinished }) => {
    const { cwd, options, here } = await project('from-git', 11)
    const install = start(
      'npm',
      ['install', '--no-audit', '--no-fund', `git+file://${await repository()}`],
      options,
    )
    const { code, stderr } = await install.ended
    expect(code, stderr).toBe(0)
    expect(stderr).not.toMatch(/scripts/)
    const packages = readdirSync(join(cwd, 'node_modules')).filter(each => !each.startsWith('.'))
    expect(packages).toEqual(['holdfast'])
    const files = readdirSync(join(cwd, 'node_modules/holdfast'))
    expect(files).toEqual(['LICENSE', 'README.md', 'dist', 'package.json'])
    const holdfast = join(cwd, 'node_modules/.bin/holdfast')
    onTestFinished(() => here(holdfast, 'down'))
    const [port, sentinelPort] = [await freePorts(3), await freePorts(3)]
    const ports = ['--no-password', '--port', String(port), '--sentinel-port', String(sentinelPort)]
    const up = start('npx', ['--no', '--', 'holdfast', 'up', ...ports], options)
    onTestFinished(up.end)
    await up.says(/elsewhere, stops everything/)
    expect(up.said.stdout).toContain(`npx holdfast down --data ${join(cwd, 'data')} elsewhere`)
    expect(up.said.stdout).toContain(`npx holdfast status --data ${join(cwd, 'data')}`)
    await eventually(async () => expect(await here(holdfast, 'status')).toContain(`127.0.0.1:${port} `))
    expect(await outputOf(holdfast, ['down'], { cwd: top })).toBe(
      `No appliance is running in ${join(top, 'data')}; name another directory with --data.`,
    )
    expect(await (await fetch(`http://127.0.0.1:${sentinelPort + 3000}/ui/page.js`)).text()).toContain(
      'Failing over',
    )
    await ask(port, 'EVAL', "redis.call('SET', 'greeting', 'hello')", 0)
    for (const replica of [port + 1, port + 2]) {
      await eventually(async () => expect(await ask(replica, 'GET', 'greeting')).toBe('hello'))
    }

    process.kill(Number(/^primary +\S+ +(\d+)/m.exec(up.said.stdout)[1]), 'SIGKILL')
    await up.says(/the sentinels name server-[23] /)
    // That takes only two of the sentinels.
    const [, promoted] = /the sentinels name server-[23] \(127.0.0.1:(\d+)\)/.exec(up.said.stdout)
    await expect
      .poll(() => ask(sentinelPort, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'))
      .toContain(promoted)
    expect(await ask(Number(promoted), 'APPEND', 'greeting', '!')).toBe(6)
    expect(await outputOf(holdfast, ['down', '--data', join(cwd, 'data')], { cwd: '/' })).toBe('Stopped.')
    expect(await up.ended).toMatchObject({ code: 0 })

    const again = start(holdfast, ['up'], options)
    onTestFinished(again.end)
    await again.says(/elsewhere, stops everything/)
    // The killed primary stands for election too, and may win after it has caught up.
    const elected = Number(/^primary +127.0.0.1:(\d+) /m.exec(again.said.stdout)[1])
    expect([port, port + 1, port + 2]).toContain(elected)
    expect(await ask(elected, 'GET', 'greeting')).toBe('hello!')
    again.child.kill('SIGINT')
    expect(await again.ended).toMatchObject({ code: 0, stderr: '' })
  },
  INSTALL_MS,
)

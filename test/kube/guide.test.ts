/* The commands of docs/on-kubernetes.md, and what they print. The cluster has the image already. */
import { test } from 'vitest'
import { follow, stepsOf } from '../support/guide.ts'
import { run } from './kubernetes.ts'

const REPOSITORY = 'image.repository=registry.example.com/holdfast'

test('a release is installed, fails over and is removed as the guide says', async () => {
  // All nodes share the processors of this machine.
  const type = (line: string) =>
    run('sh', ['-c', line.replace(REPOSITORY, 'image.tag=current')])
      .catch(String)
      .then(text => text.replace(/^note: A host is short of CPU.*\n/gm, ''))
  for (const step of stepsOf('docs/on-kubernetes.md')) await follow(step, type)
})

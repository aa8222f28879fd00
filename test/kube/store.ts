/* An S3 store with the bucket `shop`, which the pods can reach. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll } from 'vitest'
import { SeaweedFs } from '../support/seaweedfs.ts'
import { OWN_ADDRESS } from './kubernetes.ts'

const PORT = 8333

/** For the tests of a file. Returns its endpoint; its credentials are `id` and `secret`. */
export function useStore(): string {
  const scratch = mkdtempSync(join(tmpdir(), 'holdfast-kube-'))
  const weed = new SeaweedFs(join(scratch, 'weed'))
  /** The store listens on loopback, which the pods do not reach. */
  const gateway = createServer(pod => {
    const store = connect(Number(new URL(weed.endpoint).port), '127.0.0.1')
    pod.on('error', () => store.destroy())
    store.on('error', () => pod.destroy())
    pod.pipe(store).pipe(pod)
  })

  beforeAll(async () => {
    await weed.start('shop', 'id', 'secret')
    await once(gateway.listen(PORT, OWN_ADDRESS), 'listening')
  })

  afterAll(async () => {
    gateway.close()
    await weed[Symbol.asyncDispose]()
    rmSync(scratch, { recursive: true })
  })

  return `http://${OWN_ADDRESS}:${PORT}`
}

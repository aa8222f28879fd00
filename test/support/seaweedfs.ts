/* A real S3 store on loopback: SeaweedFS, which `.ci/prepare` installs from conda-forge. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { S3Client } from '@bradenmacdonald/s3-lite-client'
import { vi } from 'vitest'
import { freePorts } from './free-port.ts'
import { oraclesDirectory } from './oracles.ts'

const weed = join(oraclesDirectory, 'seaweedfs/bin/weed')
export const hasSeaweedFs = existsSync(weed)

export class SeaweedFs implements AsyncDisposable {
  endpoint = ''
  private readonly directory: string
  private addresses: string[] = []
  private child!: ChildProcess

  constructor(directory: string) {
    this.directory = directory
    mkdirSync(directory)
  }

  /** Returns when the bucket takes objects. */
  async start(bucket: string, accessKey: string, secretKey: string): Promise<void> {
    const { directory } = this
    const first = await freePorts(8)
    const ports = ['s3', 'master', 'volume', 'filer'].flatMap((part, at) => [
      `-${part}.port=${first + 2 * at}`,
      `-${part}.port.grpc=${first + 2 * at + 1}`,
    ])
    const confined =
      '-ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none -s3.port.iceberg=0'
    const files = '-dir=. -s3.config=s3.json -s3.localSocket=s3.sock -filer.localSocket=filer.sock'
    const volumes = '-master.volumeSizeLimitMB=64 -volume.max=32 -volume.minFreeSpace=0'
    this.endpoint = `http://127.0.0.1:${first}`
    this.addresses = [
      `-master=127.0.0.1:${first + 2}.${first + 3}`,
      `-filer=127.0.0.1:${first + 6}.${first + 7}`,
    ]
    const identities = [{ name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin'] }]
    writeFileSync(join(directory, 's3.json'), JSON.stringify({ identities }))
    const args = `server -s3 -s3.domainName=127.0.0.1 ${confined} ${files} ${volumes}`.split(' ')
    this.child = spawn(weed, ['-logtostderr', ...args, ...ports], {
      cwd: directory,
      stdio: 'ignore',
      timeout: 600_000,
    })
    const client = new S3Client({
      endPoint: this.endpoint,
      region: 'us-east-1',
      bucket,
      accessKey,
      secretKey,
    })
    const patience = { timeout: 90_000, interval: 200 }
    await vi.waitFor(() => client.makeBucket(bucket), patience)
    await vi.waitFor(() => client.putObject('probe', 'x'), patience)
  }

  /** Adds a user with these credentials, or with `-delete` ends them. */
  configure(accessKey: string, secretKey: string, flag = ''): void {
    const login = `-user=${accessKey} -access_key=${accessKey} -secret_key=${secretKey}`
    const input = `s3.configure ${login} -actions=Read,Write,List ${flag} -apply\n`
    execFileSync(weed, ['shell', ...this.addresses], {
      cwd: this.directory,
      input,
      stdio: 'pipe',
      timeout: 60_000,
    })
  }

  signal(name: 'SIGSTOP' | 'SIGCONT'): void {
    this.child.kill(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.child?.kill('SIGKILL')) await once(this.child, 'exit')
  }
}

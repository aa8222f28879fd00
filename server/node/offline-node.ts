/**
 * A node that nothing can reach and that reaches nothing: no timer fires, and it has neither files nor
 * connections. Its owner drives the engine directly, to warm up the code or to check a file.
 */

import { NullTransport } from '../../shared/client/null-transport.ts'
import { FileError, type Files } from '../../shared/ports/files.ts'
import type { ProcessInfo } from '../../shared/ports/process.ts'
import { defaultConfig } from './config.ts'
import { createNode, type Node } from './create-node.ts'
import type { NodePorts } from './ports.ts'

export interface OfflineParts
  extends Pick<NodePorts, 'clock' | 'random' | 'lua' | 'loadRe2' | 'lazyCode' | 'search'> {
  processInfo(): ProcessInfo
}

/** Has the default configuration. */
export function offlineNode(parts: OfflineParts): Node {
  return createNode(defaultConfig(), offlinePorts(parts))
}

function nothing(): void {}

export function offlinePorts(parts: OfflineParts): NodePorts {
  const { clock, random, lua, loadRe2, lazyCode, search, processInfo } = parts
  const never = () => ({ cancel: nothing })
  return {
    clock,
    random,
    lua,
    loadRe2,
    lazyCode,
    search,
    timers: { after: never, every: never, soon: nothing, idleMs: () => 0, close: nothing },
    log: { debug: nothing, verbose: nothing, notice: nothing, warning: nothing },
    observe: {
      snapshotStart: nothing,
      fsync: nothing,
      aofWrite: nothing,
      evicted: nothing,
      outputBufferDrop: nothing,
      fullSync: nothing,
    },
    files: noFiles(),
    network: {
      descriptors: { forPeers: 0, scarce: () => false, exhausted: () => false },
      dial: () => new NullTransport(),
      listeners: () => ({
        isClosed: true,
        ioThreads: () => [],
        open: nothing,
        close: nothing,
        drainRelays: nothing,
        closeAfterRelaying: nothing,
      }),
      close: nothing,
    },
    process: {
      pid: 0,
      bootId: '',
      hostName: '',
      info: processInfo,
      exit: nothing,
      restart: nothing,
      fault: nothing,
      sleep: nothing,
      onSignal: nothing,
      writePidFile: () => '',
      reportStatus: nothing,
      reportStopping: nothing,
    },
    threads: null,
  }
}

/** Calls that block fail; the others never end. */
function noFiles(): Files {
  const missing = (): never => {
    throw new FileError('ENOENT', 'No such file or directory')
  }
  return {
    directory: () => '/',
    resolve: name => name,
    existsNow: () => false,
    isSyncing: () => false,
    changeDirectoryNow: missing,
    infoNow: missing,
    listNow: missing,
    readNow: missing,
    openNow: missing,
    truncateNow: missing,
    writeAgainNow: missing,
    makeDirectoryNow: missing,
    syncDirectoryNow: missing,
    renameNow: missing,
    lockNow: missing,
    removeNow: nothing,
    unlock: nothing,
    open: nothing,
    makeDirectory: nothing,
    syncDirectory: nothing,
    rename: nothing,
    remove: nothing,
    freeBytes: nothing,
    close: nothing,
  }
}

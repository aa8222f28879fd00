/** The code of backups and their stores, which only a server that makes them loads. */
import { accessSync, constants, statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { ConfigStore } from '../../../shared/config/store.ts'
import { systemReason } from '../../../shared/io/disk/config-files.ts'
import { Backups } from '../../backup/backups.ts'
import { StoreError, type StorePort } from '../../backup/store.ts'
import { backupLocation, LOCAL, LOCAL_DIRECTORY } from '../../config/directives/backup.ts'
import type { BackupPort } from '../../node/ports.ts'
import { readKeys } from './secret-files.ts'
import { ThreadedStore } from './threaded-store.ts'

/** @throws StoreError if the keys cannot be read */
function storeOf(config: ConfigStore): StorePort {
  const place = (name: string): string => {
    const text = config.path(name)
    return text === '' || text.startsWith('s3://') ? text : resolve(text)
  }
  const options = {
    location: place('backup-to'),
    endpoint: config.text('backup-s3-endpoint'),
    region: config.text('backup-s3-region'),
    addressing: config.text('backup-s3-addressing'),
    auth: config.text('backup-s3-auth'),
    credentialsFile: place('backup-credentials-file'),
    keyFile: place('backup-key-file'),
  }
  return new ThreadedStore(options, options.keyFile === '' ? [] : readKeys(options.keyFile)).port
}

/** It is not encrypted, like the data files beside it. */
function ownStore(): StorePort {
  const none = { endpoint: '', region: '', addressing: '', auth: '', credentialsFile: '', keyFile: '' }
  return new ThreadedStore({ ...none, location: resolve(LOCAL_DIRECTORY) }, []).port
}

function refusalOf(config: ConfigStore, mustExist: boolean): string | null {
  const [location, keyFile] = [backupLocation(config), config.path('backup-key-file')]
  if (location === '' || location === LOCAL) return null
  try {
    if (keyFile !== '') readKeys(keyFile)
    if (!mustExist || location.startsWith('s3://')) return null
    if (!statSync(location).isDirectory()) return `${location} is not a directory`
    accessSync(location, constants.W_OK)
    return null
  } catch (error) {
    if (error instanceof StoreError) return `backup-key-file: ${error.message}`
    return `the server cannot write to the directory ${location}: ${systemReason(error)}`
  }
}

export const backupPort: BackupPort = { Backups, storeOf, ownStore, refusalOf }

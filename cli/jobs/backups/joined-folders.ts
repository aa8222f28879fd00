/** The folders of a deployment and of its predecessors, read as one. No two have an object of one name. */
import type { Listed } from '../../../server/backup/store.ts'
import type { ObjectStore } from '../../../server/io/backup/object-store.ts'

export type StoreReader = Pick<ObjectStore, 'get' | 'list'>

/** The first part of each name is replaced by one of `folders`. */
export function joinFolders(store: StoreReader, folders: readonly string[]): StoreReader {
  const homes = new Map<string, string>()
  const within = (folder: string, name: string): string => folder + name.slice(name.indexOf('/'))

  async function list(path: string): Promise<Listed[]> {
    const all = new Map<string, Listed>()
    for (const folder of folders) {
      for (const listed of await store.list(within(folder, path))) {
        all.set(listed.name, listed)
        if (folders.length > 1) homes.set(path + listed.name, folder)
      }
    }
    return [...all.values()]
  }

  async function get(name: string): Promise<Uint8Array> {
    if (folders.length > 1 && !homes.has(name)) await list(name.slice(0, name.lastIndexOf('/') + 1))
    return store.get(within(homes.get(name) ?? folders[0]!, name))
  }

  return { get, list }
}

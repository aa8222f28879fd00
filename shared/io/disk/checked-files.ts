/** Files with a checksum and a twin (`shared/disk/checked-text.ts`), for programs without a `Files` port. */
import { latin1 } from '../../bytes/text.ts'
import { type Copy, examine, faultBeside, faulty, TWIN } from '../../disk/checked-text.ts'
import { readFileNow } from './small-files.ts'

function readCopy(path: string): Copy {
  const bytes = readFileNow(path)
  return bytes === null ? faulty('it cannot be read') : examine(latin1(bytes))
}

/** The file, or its twin if the file is damaged or lost; null if neither is sound. */
export function readChecked(path: string): Copy | null {
  const [file, twin] = [readCopy(path), readCopy(path + TWIN)]
  if (faultBeside(file, twin) === null) return file
  return twin.serial > 0 ? twin : null
}

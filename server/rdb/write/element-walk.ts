/**
 * Walks over a value that consists of elements. `values/table/member-walk.ts` and similar classes know which
 * are still to be written. An element that is about to change is written first: into the stream or, if it is
 * not this value's turn there or the order matters (lists), into a buffer.
 */
import type { PartWalk } from '../../memory/walks.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import { readRoot } from '../../values/value-owner.ts'
import { ChunkList } from './chunk-list.ts'
import type { Image, Shape } from './image.ts'
import type { ValueWalk, WalkTools } from './walk-tools.ts'

/** A piece ends after this many elements or bytes. */
const PIECE_ELEMENTS = 1000
const PIECE_BYTES = 64 * 1024
/** Looking for more elements counts as this many, because it may find none. */
const LOOK_COST = 50

/** Creates the walk over the parts of the value at `root`; it calls `save` before one of them changes. */
type WalkParts = (root: number, save: (ref: number) => void) => PartWalk

export class ElementWalk implements ValueWalk {
  readonly root: number
  readonly parts: PartWalk
  private readonly tools: WalkTools
  private readonly shape: Shape
  /** Elements that changed before their turn, and their number. */
  private readonly saved = new ChunkList()
  private savedElements = 0
  /** Where the value is written once its turn has come; null before. */
  private out: Image | null = null

  /**
   * Begins a walk over the LARGE value that `owner` has loaded, in its current state; `shape` must not
   * change.
   */
  constructor(tools: WalkTools, { records }: ValueOwner, shape: Shape, walkParts: WalkParts) {
    this.root = readRoot(records.valueBytes, records.valueAt)
    this.tools = tools
    this.shape = shape
    this.parts = walkParts(this.root, ref => this.save(ref))
  }

  begin(out: Image): void {
    this.out = out
    out.open(this.shape)
    this.goDirect()
  }

  /** When the buffered elements have been written, all others go directly into the stream. */
  private goDirect(): void {
    if (this.saved.isEmpty) this.out!.rest(this.shape, this.shape.elements - this.savedElements)
  }

  step(): boolean {
    const { parts } = this
    const out = this.out!
    if (this.saved.shift(out)) {
      this.goDirect()
      return true
    }
    if (this.lend(out)) return true
    const until = out.bytesWritten + PIECE_BYTES
    for (let n = 0; n < PIECE_ELEMENTS && out.bytesWritten < until; n++) {
      const ref = parts.pull()
      if (ref !== 0) this.write(out, ref)
      else if (parts.fill()) {
        if (this.tools.other !== null) return true
        n += LOOK_COST
      } else {
        out.close(this.shape)
        return false
      }
    }
    return true
  }

  /**
   * Lends the available elements to another thread, if there is one, which writes them; `step` is called when
   * that is done.
   */
  private lend(out: Image): boolean {
    const { other } = this.tools
    if (other === null) return false
    const refs = this.parts.lend(other)
    if (refs.length === 0) return false
    out.flush()
    other.lend(this.shape, refs)
    return true
  }

  private write(image: Image, ref: number): void {
    image.part(this.shape, this.tools.values, ref)
  }

  /** Called before an element changes whose turn has not come. */
  private save(ref: number): void {
    const { out, saved } = this
    if (out !== null && saved.isEmpty) this.write(out, ref)
    else {
      this.tools.aside(saved, image => {
        image.alone(this.shape)
        this.write(image, ref)
      })
      this.savedElements++
    }
  }
}

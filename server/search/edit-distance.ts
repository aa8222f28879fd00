/** The Levenshtein distances of a word from a text that grows by one character at a time. */
export class EditDistance {
  private readonly letters: readonly string[]
  /** The distance of the text from each prefix of the word. */
  private readonly row: Int32Array
  /** No continuation of the text gets nearer than this. */
  bound = 0

  /** Both are Unicode text. */
  constructor(word: string) {
    this.letters = [...word]
    this.row = new Int32Array(this.letters.length + 1)
  }

  get distance(): number {
    return this.row[this.letters.length]!
  }

  /** With an empty text. */
  begin(): void {
    for (let n = 0; n < this.row.length; n++) this.row[n] = n
    this.bound = 0
  }

  append(letter: string): void {
    const { letters, row } = this
    let diagonal = row[0]!
    this.bound = ++row[0]!
    for (let n = 1; n < row.length; n++) {
      const edits = Math.min(row[n]! + 1, row[n - 1]! + 1, diagonal + Number(letters[n - 1] !== letter))
      diagonal = row[n]!
      row[n] = edits
      this.bound = Math.min(this.bound, edits)
    }
  }

  isWithin(text: string, edits: number): boolean {
    this.begin()
    for (const letter of text) {
      this.append(letter)
      if (this.bound > edits) return false
    }
    return this.distance <= edits
  }
}

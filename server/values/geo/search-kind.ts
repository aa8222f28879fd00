/** How the arguments of GEOSEARCH or one of its relatives are laid out. */
export interface SearchKind {
  /**
   * GEOSEARCH and GEOSEARCHSTORE have options for the centre and the area; the others have them at fixed
   * positions.
   */
  readonly from: 'options' | 'position' | 'member'
  /** Argument with the key of the sorted set. */
  readonly source: number
  /** GEOSEARCHSTORE stores under argument 1; GEORADIUS where an option names a key; a `_RO` command never. */
  readonly store: 'always' | 'option' | 'never'
}

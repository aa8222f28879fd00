/**
 * The primary of another deployment, which a server follows until it takes over (cli/kubernetes/follow). It
 * has a login of its own. It is not told our address: its sentinels would find us, and might promote us, or
 * make us its replica again after the takeover.
 */
export interface OutsidePrimary {
  /** Its name in `replicaof`. */
  readonly host: string
  /** The address to dial instead. */
  readonly via: { readonly host: string; readonly port: number }
  readonly user: string
  readonly password: string
}

/** The user as whom servers and sentinels log in to servers with `shared-config`. It is never shared. */
export const NODE_USER = 'holdfast-node'

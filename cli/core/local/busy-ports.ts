/* Finds out which ports are in use, before anything is started. */
import { connect, createServer, type Server } from 'node:net'
import { host, type Node } from './layout.ts'

/** @returns one line per port in use, with the port and the node that needs it */
export async function busyPorts(nodes: Node[]): Promise<string[]> {
  const wanted = nodes.flatMap(node => [
    { port: node.port, who: node.name },
    { port: node.controlPort, who: `the control plane of ${node.name}` },
    ...(node.busPort === undefined ? [] : [{ port: node.busPort, who: `the cluster bus of ${node.name}` }]),
  ])
  const busy: string[] = []
  for (const { port, who } of wanted) {
    if (!(await isFree(port))) {
      busy.push(`Port ${port}, wanted for ${who}, is already in use on ${host}.`)
    }
  }
  return busy
}

export async function isFree(port: number): Promise<boolean> {
  const server = (await answers(port)) ? undefined : await listenOn(port)
  return server !== undefined && new Promise(resolve => server.close(() => resolve(true)))
}

/** Some systems allow a second program to listen on loopback while another uses the port on all addresses. */
function answers(port: number): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect({ host, port })
    socket.once('connect', () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => resolve(false))
  })
}

/** `exclusive`, or the workers of a cluster would share the port. */
export function listenOn(port: number): Promise<Server | undefined> {
  return new Promise(resolve => {
    const server = createServer(socket => socket.destroy())
    server.on('error', () => resolve(undefined))
    server.listen({ host, port, exclusive: true }, () => resolve(server))
  })
}

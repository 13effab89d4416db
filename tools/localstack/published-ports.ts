// Lets a browser outside the network namespace of run.ts reach the two servers that it needs. A port is opened outside
// first, and the server inside gets the same number, so that its URL is valid on both sides.
import type { ChildProcess } from 'node:child_process';
import { on, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';

const variables = { site: 'EMULATOR_SITE_PORT', issuer: 'EMULATOR_ISSUER_PORT' };

/** Returns the ports on which the site and the identity provider must listen. Without run.ts they are 0, which is any. */
export const readPublishedPorts = () => ({
  site: Number(process.env[variables.site] ?? 0),
  issuer: Number(process.env[variables.issuer] ?? 0),
});

/** Makes a server relay each connection to an address. */
export const forwardConnections = (server: Server, host: string, port: number): Server =>
  server.on('connection', (socket) =>
    pipeline(socket.setNoDelay(), connect({ port, host, noDelay: true }), socket, () => socket.destroy()),
  );

/** Opens free ports on 127.0.0.1, and hands their sockets to a child in the namespace. A socket keeps its own network. */
export async function publishPorts(child: ChildProcess): Promise<void> {
  for (const variable of Object.values(variables)) {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    await promisify<void>((done) => child.send(variable, server, done))();
    server.close();
  }
}

/** Forwards the sockets of {@link publishPorts} into this namespace, and returns the variables that name their ports. */
export async function receivePorts(): Promise<Record<string, string>> {
  const ports: Record<string, string> = {};
  for await (const [variable, server] of on(process, 'message')) {
    const { port } = server.address() as AddressInfo;
    forwardConnections(server, '127.0.0.1', port);
    ports[variable] = String(port);
    if (Object.values(variables).every((name) => name in ports)) break;
  }
  // Otherwise Linux could give the numbers to other sockets in this namespace.
  writeFileSync('/proc/sys/net/ipv4/ip_local_reserved_ports', Object.values(ports).join());
  return ports;
}

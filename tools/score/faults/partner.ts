// A dependency outside the cluster, which no plan can repair.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import * as z from 'zod';
import { runInstaller } from '../../conda.ts';
import { ensureCachedDirectory } from '../../node/install.ts';
import { nodeAddress } from './cluster.ts';

/** How the partner fails. */
export const PartnerFailure = z.enum(['stopped', 'slow', 'unavailable', 'expired-certificate', 'wrong-certificate']);
export type PartnerFailure = z.infer<typeof PartnerFailure>;

function createCertificates(directory: string): void {
  const openssl = (args: string) => runInstaller('openssl', args.split(' '), directory);
  for (const name of ['ca', 'server']) openssl(`ecparam -genkey -name prime256v1 -out ${name}.key`);
  // Python refuses an issuer that does not state its key's usage.
  openssl('req -x509 -key ca.key -subj /CN=Example-CA -addext keyUsage=critical,keyCertSign -days 36500 -out ca.crt');
  for (const [name, host, days] of [
    ['valid', 'partner.example.com', 36_500],
    ['expired-certificate', 'partner.example.com', -1],
    ['wrong-certificate', 'cdn.example.net', 36_500],
  ]) {
    openssl(`req -new -key server.key -subj /CN=${host} -addext subjectAltName=DNS:${host} -out request`);
    openssl(`x509 -req -in request -copy_extensions copy -CA ca.crt -CAkey ca.key -days ${days} -out ${name}.crt`);
  }
}

/** Returns the directory with the partner's certificates and their issuer, `ca.crt`. */
export const ensureCertificates = (): string =>
  ensureCachedDirectory('certificates', String(createCertificates), createCertificates);

/** An HTTPS server in the node's network. */
export interface Partner extends Disposable {
  /** Starts a failure, or ends it. */
  setFailure(failure: PartnerFailure | undefined): void;
}

/** Starts the partner of one installation. */
export async function startPartner(port: number): Promise<Partner> {
  let failure: PartnerFailure | undefined;
  const read = (file: string) => readFileSync(join(ensureCertificates(), file));
  const readIdentity = () => ({
    key: read('server.key'),
    cert: read(`${failure?.endsWith('certificate') ? failure : 'valid'}.crt`),
  });
  const server = createServer(readIdentity(), (_, response) => {
    response.statusCode = failure === 'unavailable' ? 503 : 200;
    setTimeout(() => response.end(), failure === 'slow' ? 8000 : 0);
  });
  await once(server.listen(port, nodeAddress), 'listening');
  function setFailure(next: PartnerFailure | undefined): void {
    failure = next;
    server.setSecureContext(readIdentity());
    if (failure === 'stopped') server.close();
    else if (!server.listening) server.listen(port, nodeAddress);
    server.closeAllConnections();
  }
  return { setFailure, [Symbol.dispose]: () => setFailure('stopped') };
}

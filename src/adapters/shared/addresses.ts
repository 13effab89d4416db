import type { LookupAddress } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import ipaddr from 'ipaddr.js';

const forbiddenRanges = new Set(['linkLocal', 'unspecified', 'broadcast', 'multicast', 'rfc6145', '6to4', 'teredo']);
/** Metadata services outside the link-local range: AWS, Google Cloud, Azure, Alibaba Cloud and Oracle Cloud. */
const metadataNetworks = [
  'fd00:ec2::/32',
  'fd20:ce::254/128',
  '168.63.129.16/32',
  '100.100.100.200/32',
  '192.0.0.192/32',
].map((network) => ipaddr.parseCIDR(network));

/** Parses an address, and unwraps IPv4-mapped and NAT64 addresses. */
function parseAddress(text: string) {
  const address = ipaddr.process(text);
  return address.range() === 'rfc6052' ? ipaddr.fromByteArray(address.toByteArray().slice(12)) : address;
}

/** Whether an IP address is a cloud metadata service, link-local or otherwise reserved. */
export function isReservedAddress(text: string): boolean {
  const address = parseAddress(text);
  const isMetadata = metadataNetworks.some((network) => network[0].kind() === address.kind() && address.match(network));
  return isMetadata || forbiddenRanges.has(address.range());
}

/** Whether an IP address is this machine's loopback interface. */
const isLoopbackAddress = (text: string): boolean => parseAddress(text).range() === 'loopback';

/** Whether an IP address and port are the runtime API of this Lambda function. */
export const isLambdaRuntime = (text: string, port: number): boolean =>
  isLoopbackAddress(text) && process.env.AWS_LAMBDA_RUNTIME_API?.endsWith(`:${port}`) === true;

function assertAllowed(host: string, port: number, text: string): void {
  if (isReservedAddress(text))
    throw new Error(`${text} is a metadata, link-local or reserved address, which connections cannot use`);
  if (!isLoopbackAddress(text)) return;
  if (host !== text && host !== 'localhost')
    throw new Error(`${host} resolves to the loopback address ${text}. If that is intended, use the address`);
  if (isLambdaRuntime(text, port)) throw new Error(`port ${port} belongs to the Lambda runtime`);
}

/**
 * Returns socket options that cannot reach a metadata service. The socket connects to the same DNS answer that was
 * checked, so a name cannot be rebound in between.
 *
 * @throws Error if `host` is a forbidden IP address. For a name, the socket emits the error.
 */
export function buildSocketOptions(
  { host, port }: { host: string; port: number },
  resolve: (host: string) => Promise<LookupAddress[]>,
) {
  if (isIP(host)) assertAllowed(host, port, host);
  async function resolveChecked() {
    const addresses = await resolve(host);
    for (const { address } of addresses) assertAllowed(host, port, address);
    return addresses;
  }
  const lookup: LookupFunction = (_host, _options, callback) => {
    resolveChecked().then(
      (addresses) => callback(null, addresses),
      (error) => callback(error, []),
    );
  };
  return { host, port, lookup, autoSelectFamily: true, noDelay: true };
}

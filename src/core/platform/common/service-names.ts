// The names by which Mendgate knows that two requests go to the same service.
import type { Resource } from '../../../contracts/common/resource.ts';

const loopback = /^(?:.+\.)?localhost$|^127(?:\.\d+){3}$|^0\.0\.0\.0$|^\[::(?:1|ffff:7f\w\w:\w+)?\]$/;
const ipAddress = /^[\d.]+$|^\[/;
/** The long forms of a Kubernetes Service's name, and the names of its single pods. */
const clusterName = /([^.]+\.[^.]+)\.svc(?:\..+)?$/;

/**
 * Returns the name of the service at a URL. All paths and ports of a host name are one service, because the same workers
 * can serve them. A machine's address often has unrelated services on its ports, so those stay apart.
 */
export function toServiceName(url: string): string {
  const { hostname = url, port = '' } = URL.parse(url) ?? {};
  const host = hostname.replace(/\.$/, '');
  if (loopback.test(host)) return `localhost:${port}`;
  if (ipAddress.test(host)) return `${host}:${port}`;
  return clusterName.exec(host)?.[1] ?? host;
}

/** Returns the name of a plan's target as a manifest has it, which is also the host name of a Service of that name. */
export const getTargetName = ({ name, namespace }: Resource): string =>
  (namespace === undefined ? name : `${name}.${namespace}`).toLowerCase();

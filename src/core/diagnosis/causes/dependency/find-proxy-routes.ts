import { compileTrustedPattern } from '../../../../text/text.ts';

/** A path prefix in a proxy's configuration and the host that it is forwarded to. */
export interface ProxyRoute {
  path: string;
  host: string;
  /** Returns the text of the route, and that text with another host. Absent if the host is set in an upstream block. */
  redirect?(host: string): { replace: string; value: string };
}

const pathPattern = String.raw`["'^]{0,2}(?<path>/[\w./-]{0,200})`;
const hostPattern = String.raw`["']?(?:\w{2,5}://)?(?<host>[\w.-]{1,253}|(?:\$\{|\{\$)[^{}\n]{1,300}\})`;
/** `${NAME:default}` in Spring, `${NAME:-default}` in templates and `{$NAME:default}` in Caddy. */
const placeholderPattern = /^(?:\$\{|\{\$)([\w.-]+)(?::-?(.+))?\}$/;
/** Matches the text between two directives without running into the next route. */
const within = (boundary: string): string => `(?:(?!${boundary})[^]){0,1000}?`;

const routePatterns = [
  // nginx
  String.raw`\blocation\s{1,9}(?:[=~*^]{1,2}\s{1,9})?${pathPattern}${within('location ')}\b(?:proxy|grpc)_pass\s{1,40}${hostPattern}`,
  // Envoy
  String.raw`\bprefix"?: ${pathPattern}${within('match')}\bcluster"?: ${hostPattern}`,
  // Apache httpd and Caddy
  String.raw`\b(?:ProxyPass|reverse_proxy) ${pathPattern}[*"]?\s{1,40}${hostPattern}`,
  String.raw`\bhandle(?:_path)? ${pathPattern}${within('handle')}\breverse_proxy ${hostPattern}`,
  // Spring Cloud Gateway
  String.raw`\buri: ${hostPattern}${within('uri:|id:')}\bPath=${pathPattern}`,
].map((pattern) => compileTrustedPattern(pattern, 'dg'));

/** nginx upstreams and Envoy clusters give a host another name. */
const aliasPatterns = [
  String.raw`\bupstream (?<alias>[\w.-]{1,80})${within('}')}\bserver\s{1,40}${hostPattern}`,
  String.raw`\bname"?: "?(?<alias>[\w.-]{1,80})${within('\\bname"?:')}\baddress"?: ${hostPattern}`,
].map((pattern) => compileTrustedPattern(pattern, 'g'));

/**
 * Extracts the routes of a proxy configuration file, which may be a fragment. Other files yield none.
 *
 * @param getVariable - Returns the value of a placeholder's variable: undefined if it is not set, empty if it is unknown.
 */
export function parseProxyRoutes(file: string, getVariable: (name: string) => string | undefined): ProxyRoute[] {
  const text = file.replace(/#.*/g, '');
  const findAll = (patterns: readonly RegExp[]) =>
    patterns
      .flatMap((pattern) => [...text.matchAll(pattern)])
      .map(({ 0: source, index, indices, groups = {} }) => {
        const { path = '', alias, host: written = '' } = groups;
        const [, name, fallback = ''] = placeholderPattern.exec(written) ?? [];
        const address = name === undefined ? written : (getVariable(name) ?? fallback);
        const [start = 0, end = 0] = indices?.groups?.host ?? [];
        const around = [text.slice(index, start), text.slice(end, index + source.length)];
        return { source, path, alias, around, address, host: /^(?:\w+:\/\/)?([\w.-]*)/.exec(address)?.[1] ?? '' };
      });
  const routes = findAll(routePatterns);
  if (routes.length === 0) return [];
  const aliases = new Map(findAll(aliasPatterns).map(({ alias, host }) => [alias, host]));
  return routes.map(({ source, path, around, address, host }) => {
    const alias = aliases.get(host);
    if (alias !== undefined) return { path, host: alias };
    const rewrite = (other: string) => around.join(address.replace(/^(\w+:\/\/)?[\w-]+/, `$1${other}`));
    return { path, host, redirect: (other) => ({ replace: source, value: rewrite(other) }) };
  });
}

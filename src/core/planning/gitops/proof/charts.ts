import { createHash } from 'node:crypto';
import * as z from 'zod';
import { MendgateError } from '../../../../contracts/common/errors.ts';
import { JsonMeter, tryParseJson } from '../../../../contracts/common/json.ts';
import { compileTrustedPattern } from '../../../../text/text.ts';
import type { ChartRef, Download, RenderSession } from '../../../platform/ports/git.ts';

type Get = RenderSession['download'];

const IndexEntry = z.object({ version: z.coerce.string(), urls: z.array(z.string()), digest: z.string().optional() });
const JsonIndex = z.object({ entries: z.record(z.string(), z.array(z.unknown())) });
const Token = z.object({ token: z.string().optional(), access_token: z.string().optional() });
const Manifest = z.object({
  layers: z.array(z.object({ mediaType: z.string(), digest: z.string().regex(/^sha256:[0-9a-f]{64}$/) })),
});
const maxVersions = 20_000;
const maxIndexValues = 2_000_000;
/** Source: https://helm.sh/docs/topics/registries/. */
const chartMediaType = 'application/vnd.cncf.helm.chart.content.v1.tar+gzip';

const fail = (reason: string) => new MendgateError('Unprocessable', reason, 'Check the address and the version.');

/** Returns the body of a successful download. */
export function requireBody({ status, body }: Download, url: string): Uint8Array {
  if (status === 200) return body;
  const problem = status === 401 || status === 403 ? 'needs credentials' : `answers with HTTP ${status}`;
  throw fail(`${new URL(url).host} ${problem}`);
}

const requireText = (response: Download, url: string): string => new TextDecoder().decode(requireBody(response, url));

/** Downloads the archive of a chart from a Helm repository or an OCI registry, and checks its digest. */
export async function downloadChart(get: Get, chart: ChartRef): Promise<Uint8Array> {
  const { url, digest, headers } = await (chart.repository.startsWith('oci://') ? findLayer : findInIndex)(get, chart);
  const archive = requireBody(await get(url, headers), url);
  if (digest && !digest.endsWith(createHash('sha256').update(archive).digest('hex')))
    throw fail(`the chart ${chart.name} does not match its digest`);
  return archive;
}

interface Location {
  url: string;
  digest: string | undefined;
  headers?: Record<string, string>;
}

async function findInIndex(get: Get, { repository, name, version }: ChartRef): Promise<Location> {
  const base = repository.replace(/\/?$/, '/');
  const index = requireText(await get(`${base}index.yaml`), base);
  const bare = version.replace(/^v/, '');
  const entry = listEntries(index, name)
    .map((item) => IndexEntry.safeParse(item).data)
    .find((item) => item?.version.replace(/^v/, '') === bare);
  const [address] = entry?.urls ?? [];
  if (address === undefined) throw fail(`${new URL(base).host} does not list version ${version} of the chart ${name}`);
  if (address.startsWith('oci://'))
    return findLayer(get, { repository: address.slice(0, address.lastIndexOf('/')), name, version });
  return { url: new URL(address, base).href, digest: entry?.digest };
}

/** An index can have tens of megabytes, which is too much for a YAML parser. Helm writes it in a fixed block style. */
function listEntries(index: string, name: string): unknown[] {
  if (index.startsWith('{'))
    return (
      JsonIndex.safeParse(tryParseJson(index, new JsonMeter(maxIndexValues))).data?.entries[name]?.slice(
        0,
        maxVersions,
      ) ?? []
    );
  const [, after = ''] = index.split(`\n  ${name}:\n`, 2);
  const [section = ''] = after.split(/\n {0,2}[^\s-]/, 1);
  const dash = /^ {2,8}- /.exec(section)?.[0] ?? '  - ';
  const indent = ' '.repeat(dash.length);
  const fields = ['version: ', 'digest: ', 'urls:\\n {2,12}- '].map((key) =>
    compileTrustedPattern(`\\n${indent}${key}["']?([^\\s"']+)`),
  );
  return `\n${section}`.split(`\n${dash}`, maxVersions).map((entry) => {
    const [version, digest, url] = fields.map((field) => field.exec(`\n${indent}${entry}`)?.[1]);
    return { version, digest, urls: [url] };
  });
}

/** Source: the OCI distribution specification, and Docker's token authentication. */
async function findLayer(get: Get, { repository, name, version }: ChartRef): Promise<Location> {
  const { host, pathname } = new URL(`${repository.replace(/^oci/, 'https').replace(/\/$/, '')}/${name}`);
  const base = `https://${host === 'docker.io' ? 'registry-1.docker.io' : host}/v2${pathname}`;
  const url = `${base}/manifests/${version.replace('+', '_')}`;
  const headers: Record<string, string> = { accept: 'application/vnd.oci.image.manifest.v1+json' };
  let response = await get(url, headers);
  const readChallenge = (key: string) => compileTrustedPattern(`${key}="([^"]*)"`).exec(response.challenge ?? '')?.[1];
  const realm = URL.parse(readChallenge('realm') ?? '');
  if (response.status === 401 && realm !== null) {
    realm.searchParams.set('service', readChallenge('service') ?? host);
    realm.searchParams.set('scope', `repository:${pathname.slice(1)}:pull`);
    const { data } = Token.safeParse(tryParseJson(requireText(await get(realm.href), url)));
    headers.authorization = `Bearer ${data?.token ?? data?.access_token}`;
    response = await get(url, headers);
  }
  const layers = Manifest.safeParse(tryParseJson(requireText(response, url))).data?.layers;
  const digest = layers?.find(({ mediaType }) => mediaType === chartMediaType)?.digest;
  if (digest === undefined) throw fail(`${host}${pathname} is not a Helm chart`);
  return { url: `${base}/blobs/${digest}`, digest, headers };
}

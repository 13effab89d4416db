import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { cacheHome } from '../conda.ts';

/**
 * An image's settings.
 *
 * @see https://github.com/opencontainers/image-spec/blob/main/config.md
 */
export interface ImageConfig {
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  /** Added to a default `PATH`. */
  readonly Env?: readonly string[];
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly StopSignal?: string;
}

/** Copies a file to `path` in a layer, following symbolic links. */
export function copyToLayer(layer: string, file: string, path = file): void {
  mkdirSync(dirname(join(layer, path)), { recursive: true });
  copyFileSync(file, join(layer, path));
}

/** Copies the shared libraries that the files need into a layer, where a container's loader finds them. */
export function copyLibraries(layer: string, files: readonly string[]): void {
  // ldd fails for a static program, which needs no libraries.
  const { stdout } = spawnSync('ldd', files, { encoding: 'utf8' });
  const missing = /(\S+) => not found/.exec(stdout);
  if (missing) throw new Error(`${files[0]} needs ${missing[1]}. Install its package on the host.`);
  for (const library of new Set(stdout.match(/(?<=\s)\/\S+(?= \(0x)/g))) {
    // An image has no ld.so.cache, so a library from elsewhere, such as a compiler's, goes to a default directory.
    const isSystemLibrary = /^(\/usr)?\/lib(64)?\//.test(library);
    copyToLayer(layer, library, isSystemLibrary ? library : `/usr/lib/${basename(library)}`);
  }
}

/** Copies a program to `/usr/bin/NAME` in a layer, with its libraries. */
export function copyProgram(layer: string, file: string, name: string): void {
  copyToLayer(layer, file, `/usr/bin/${name}`);
  copyLibraries(layer, [file]);
}

async function request(url: URL, init: RequestInit): Promise<Response> {
  const response = await fetch(url, init);
  if (!response.ok) throw new Error(`${init.method} ${url} returned ${response.status}: ${await response.text()}`);
  return response;
}

async function pushBlob(repository: URL, type: string, body: Buffer<ArrayBuffer>) {
  const digest = `sha256:${createHash('sha256').update(body).digest('hex')}`;
  if (!(await fetch(new URL(`blobs/${digest}`, repository), { method: 'HEAD' })).ok) {
    const { headers } = await request(new URL('blobs/uploads/', repository), { method: 'POST' });
    const upload = new URL(headers.get('location') ?? '', repository);
    upload.searchParams.set('digest', digest);
    await request(upload, { method: 'PUT', body });
  }
  return { mediaType: `application/vnd.oci.image.${type}`, digest, size: body.length };
}

/** File times are dropped, so that equal files give an equal layer. Compression would cost more time than it saves. */
async function archive(directory: string): Promise<Buffer<ArrayBuffer>> {
  const args = ['-c', '--sort=name', '--mtime=@0', '--numeric-owner', '-C', directory, '.'];
  return (await promisify(execFile)('tar', args, { encoding: 'buffer', maxBuffer: 2 ** 31 })).stdout;
}

const pushedLayers = new Map<string, Awaited<ReturnType<typeof pushBlob>>>();

/** A directory in the cache never changes, so it is archived once per repository. */
async function pushLayer(repository: URL, directory: string) {
  const key = `${repository} ${directory}`;
  const layer = pushedLayers.get(key) ?? (await pushBlob(repository, 'layer.v1.tar', await archive(directory)));
  if (directory.startsWith(join(cacheHome, 'mendgate-node/'))) pushedLayers.set(key, layer);
  return layer;
}

/**
 * Builds an image with one layer per directory and pushes it to the test registry. On a node, call this from a
 * command that runs in its network.
 *
 * @param name - A repository and a tag, such as `shop/api:1.0`. `redis:7` is `library/redis:7`.
 * @returns A reference that the cluster can pull, such as `localhost:5000/shop/api:1.0`.
 * @see https://github.com/opencontainers/distribution-spec/blob/main/spec.md#push
 */
export async function pushImage(
  name: string,
  config: ImageConfig,
  directories: readonly string[],
  registry = process.env.MENDGATE_TEST_REGISTRY,
): Promise<string> {
  if (!registry) throw new Error(`There is no registry for ${name}. See tools/node/README.md.`);
  const [path, tag = 'latest'] = name.split(':');
  const repository = new URL(`http://${registry}/v2/${path}/`);
  const layers = [];
  for (const directory of directories) layers.push(await pushLayer(repository, directory));
  const settings = {
    architecture: 'amd64',
    os: 'linux',
    config: { ...config, Env: ['PATH=/usr/local/bin:/usr/bin:/bin', ...(config.Env ?? [])] },
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => digest) },
  };
  const manifest = {
    schemaVersion: 2,
    mediaType: 'application/vnd.oci.image.manifest.v1+json',
    config: await pushBlob(repository, 'config.v1+json', Buffer.from(JSON.stringify(settings))),
    layers,
  };
  await request(new URL(`manifests/${tag}`, repository), {
    method: 'PUT',
    headers: { 'content-type': manifest.mediaType },
    body: JSON.stringify(manifest),
  });
  return `${registry}/${path}:${tag}`;
}

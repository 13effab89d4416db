// Kustomize downloads any URL that is in a path field, and reads keys in any letter case. It is therefore never given a
// kustomization from the repository. Each is parsed, checked against the known fields, and written anew, with numbers in
// place of all paths.
import * as z from 'zod';
import { formatIssues } from '../../../../contracts/common/errors.ts';
import { isRecord, Json } from '../../../../contracts/common/json.ts';
import type { FileTree, RenderJob } from '../../../platform/ports/git.ts';
import { parseYaml } from '../sources/yaml.ts';
import { cannotRender, type RenderContext, readText, requireFile, requirePath, toBytes } from './tree.ts';

const maxDirectories = 300;

const list = <T extends z.ZodType>(item: T) => z.array(item).nullish();
const data = Json.optional();
const paths = list(z.string());
const Patch = z.strictObject({ path: z.string().optional(), patch: data, target: data, options: data });
const Generator = z.strictObject({
  files: paths,
  envs: paths,
  env: z.string().optional(),
  ...{ name: data, namespace: data, behavior: data, literals: data, options: data, type: data },
});

/** Source: kustomize.config.k8s.io/v1beta1. It leaves out `helmCharts`, `generators` and `validators`, which run code. */
const Kustomization = z.strictObject({
  ...{ apiVersion: data, kind: data, metadata: data, namespace: data, namePrefix: data, nameSuffix: data },
  ...{ commonLabels: data, labels: data, commonAnnotations: data, images: data, replicas: data, vars: data },
  ...{ generatorOptions: data, sortOptions: data, buildMetadata: data },
  ...{ resources: paths, bases: paths, components: paths, crds: paths, configurations: paths, transformers: paths },
  patchesStrategicMerge: paths,
  patches: list(Patch),
  patchesJson6902: list(Patch),
  replacements: list(z.strictObject({ path: z.string().optional(), source: data, sourceValue: data, targets: data })),
  openapi: z.strictObject({ path: z.string().optional(), version: data }).optional(),
  configMapGenerator: list(Generator),
  secretGenerator: list(Generator),
});

/** The built-in transformers that have no path field. */
const Transformer = z.looseObject({
  apiVersion: z.literal('builtin'),
  kind: z
    .string()
    .regex(/^(?:Label|Annotations|Namespace|Prefix|Suffix|PrefixSuffix|ImageTag|ReplicaCount)Transformer$/),
  metadata: z.strictObject({ name: z.string(), namespace: z.string().optional() }),
});

/** Fields that Argo CD or Flux add to a kustomization. */
export type Overrides = Record<string, Json>;

/** Returns the path of a directory's kustomization, if it has one. */
export const findKustomization = ({ files }: FileTree, directory: string): string | undefined =>
  ['kustomization.yaml', 'kustomization.yml', 'Kustomization']
    .map((name) => (directory ? `${directory}/${name}` : name))
    .find((path) => files.has(path));

interface Build {
  context: RenderContext;
  files: Map<string, Uint8Array>;
  directories: number;
}

/**
 * Collects a kustomization and everything that it includes, with remote bases.
 *
 * @throws MendgateError `Unprocessable` if it needs a plugin, an unknown field or a file outside its repository.
 */
export async function buildKustomizeJob(
  context: RenderContext,
  tree: FileTree,
  directory: string,
  overrides: Overrides,
): Promise<RenderJob> {
  const build: Build = { context, files: new Map(), directories: 0 };
  await addDirectory(build, tree, directory, overrides);
  return { command: { program: 'kustomize' }, files: build.files };
}

/** Returns the path by which another kustomization includes it. */
async function addDirectory(
  build: Build,
  tree: FileTree,
  directory: string,
  overrides: Overrides = {},
): Promise<string> {
  const id = build.directories++;
  if (id >= maxDirectories) throw cannotRender('the kustomizations include each other, or there are too many');
  const file = findKustomization(tree, directory) ?? directory;
  const parsed = Kustomization.safeParse(
    applyOverrides(
      parseYaml(readText(tree, file), file).find((item) => isRecord(item)),
      overrides,
    ),
  );
  if (!parsed.success) throw cannotRender(`${file} uses what Mendgate does not run (${formatIssues(parsed.error)})`);

  const add = (content: Uint8Array): string => {
    const name = `${build.files.size}.yaml`;
    build.files.set(`${id}/${name}`, content);
    return name;
  };
  const read = async (path: string) =>
    /^https?:\/\//.test(path) ? build.context.download(path) : requireFile(tree, requirePath(directory, path));
  const addFile = async (path: string) => add(await read(path));
  const addResource = async (path: string) => {
    const remote = parseRemoteBase(path);
    if (remote !== undefined)
      return addDirectory(build, await build.context.fetchRepository(remote.url, remote.ref), remote.directory);
    const isFile = path.includes('://') || tree.files.has(requirePath(directory, path));
    return isFile ? addFile(path) : addDirectory(build, tree, requirePath(directory, path));
  };
  const addEntry = async <T extends { path?: string | undefined }>(entry: T) =>
    entry.path === undefined ? entry : { ...entry, path: await addFile(entry.path) };
  const addKeyedFile = async (entry: string) => {
    const [key = '', path] = entry.split('=');
    return `${path === undefined ? key.split('/').at(-1) : key}=${await addFile(path ?? key)}`;
  };
  const addGenerator = async ({ env, envs, files, ...rest }: z.infer<typeof Generator>) => ({
    ...rest,
    envs: await mapInOrder([...(envs ?? []), ...(env ? [env] : [])], addFile),
    files: await mapInOrder(files, addKeyedFile),
  });
  const addPatch = async (entry: string) => (entry.includes('\n') ? add(toBytes(entry)) : addFile(entry));
  const addTransformer = async (entry: string) => {
    const text = entry.includes('\n') ? entry : new TextDecoder().decode(await read(entry));
    const transformers = z.array(Transformer).safeParse(parseYaml(text, file).filter(Boolean)).data;
    if (transformers === undefined) throw cannotRender(`${file} uses a transformer that Mendgate does not run`);
    return add(toBytes(transformers.map((item) => JSON.stringify(item)).join('\n---\n')));
  };

  const { data: source } = parsed;
  const rewritten = {
    ...source,
    resources: await mapInOrder(source.resources, addResource),
    bases: await mapInOrder(source.bases, addResource),
    components: await mapInOrder(source.components, addResource),
    crds: await mapInOrder(source.crds, addFile),
    configurations: await mapInOrder(source.configurations, addFile),
    transformers: await mapInOrder(source.transformers, addTransformer),
    patchesStrategicMerge: await mapInOrder(source.patchesStrategicMerge, addPatch),
    patches: await mapInOrder(source.patches, addEntry),
    patchesJson6902: await mapInOrder(source.patchesJson6902, addEntry),
    replacements: await mapInOrder(source.replacements, addEntry),
    openapi: source.openapi && (await addEntry(source.openapi)),
    configMapGenerator: await mapInOrder(source.configMapGenerator, addGenerator),
    secretGenerator: await mapInOrder(source.secretGenerator, addGenerator),
  };
  build.files.set(`${id}/kustomization.yaml`, toBytes(JSON.stringify(rewritten)));
  return `../${id}`;
}

async function mapInOrder<T, R>(items: T[] | null | undefined, map: (item: T) => Promise<R>): Promise<R[] | undefined> {
  if (!items) return undefined;
  const results: R[] = [];
  for (const item of items) results.push(await map(item));
  return results;
}

/** Lists are extended, except that an image or a replica count replaces the entry with its name. */
function applyOverrides(kustomization: Overrides = {}, overrides: Overrides): Overrides {
  const getName = (item: Json) => (isRecord(item) ? item.name : undefined);
  const merged = Object.entries(overrides).map(([key, added]) => {
    const own = kustomization[key];
    if (!Array.isArray(own) || !Array.isArray(added)) return [key, added];
    const replaced = new Set(added.map(getName).filter(Boolean));
    return [key, [...own.filter((item) => !replaced.has(getName(item))), ...added]];
  });
  return { ...kustomization, ...Object.fromEntries(merged) };
}

/** Source: Kustomize's examples/remoteBuild.md. Returns undefined for a local path or the URL of a file. */
function parseRemoteBase(path: string): { url: string; ref: string | undefined; directory: string } | undefined {
  const [address = '', query] = path.replace(/^git::/, '').split('?');
  if (!/^(?:(?:https?|ssh):\/\/|git@|github\.com[/:])/.test(address) || /\.(?:ya?ml|json)$/.test(address))
    return undefined;
  const absolute = address
    .replace(/^(?:ssh:\/\/)?(?:git@|(?=github\.com))([^/:]+)[/:]/, 'https://$1/')
    .replace('.git/', '//');
  const [, url, directory = ''] =
    /^(\w+:\/\/.+?)\/\/+(.*)$/.exec(absolute) ?? /^(\w+:\/\/[^/]+\/[^/]+\/[^/]+)\/?(.*)$/.exec(absolute) ?? [];
  if (url === undefined) throw cannotRender('a remote base has an invalid address');
  const parameters = new URLSearchParams(query);
  return {
    url,
    ref: parameters.get('ref') ?? parameters.get('version') ?? undefined,
    directory: requirePath('', directory),
  };
}

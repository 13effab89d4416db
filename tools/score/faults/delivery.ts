// Releases manifests with server-side apply, with Helm, or through Gitea and Argo CD.
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import { stringify } from 'yaml';
import type { Json } from '../../../src/contracts/common/json.ts';
import type { ArgoCd } from '../../node/argo-cd.ts';
import type { Delivery } from './case.ts';
import { checksumPath } from './change.ts';
import { applyManifest, type Cluster, getApiPath, ignoreNotFound } from './cluster.ts';
import { getField, getId, isServer, listChildren, type Manifest, setField } from './manifests.ts';
import { createSource, type Source, type SourceTools, sourcePath } from './source.ts';

/** What releases need. */
export interface DeliveryTools extends SourceTools {
  cluster: Cluster;
  /** For charts. */
  directory: string;
  /** Starts it at the first call. */
  getArgoCd(): Promise<ArgoCd>;
}

/** Releases the manifests of one installation. */
export interface Pipeline extends AsyncDisposable {
  /** Applies the manifests and deletes those that are gone. With `overwrite`, edits by others are lost. */
  release(manifests: readonly Manifest[], overwrite: boolean): Promise<void>;
  /** Returns the repository with all releases so far. Screening needs none, so the first call may create it. */
  openSource(): Promise<Source>;
  /** Merges the open pull requests. With Argo CD, it waits until they are applied. */
  mergePullRequests(): Promise<void>;
  /** Deploys the source as it is now. If that fails, it is repeated with force, and the error is returned. */
  deployAgain(): Promise<string | undefined>;
}

type OpenPipeline = (tools: DeliveryTools, namespaces: readonly string[]) => Promise<Pipeline>;
type Files = Record<string, string>;

/** A tool that the team runs to deploy. */
interface DeploymentTool {
  /** Returns the files of the source that it has deployed. */
  release(...args: Parameters<Pipeline['release']>): Promise<Files>;
  deploy(directory: string, options: string[]): Promise<unknown>;
}

const run = promisify(execFile);
const describeFailure = ({ message }: Error): string => message.slice(-1000);

/** Gives a tool the repository from which it is run. */
function createPipeline(tools: DeliveryTools, namespaces: readonly string[], tool: DeploymentTool): Pipeline {
  const releases: Files[] = [];
  let opening: Promise<Source> | undefined;
  async function publish(): Promise<Source> {
    const source = await createSource(tools, namespaces[0] ?? '', namespaces);
    for (const files of releases) await source.commitRelease(files);
    return source;
  }
  const openSource = () => (opening ??= publish());
  return {
    async release(manifests, overwrite) {
      const [source, files] = [await opening, await tool.release(manifests, overwrite)];
      releases.push(files);
      await source?.commitRelease(files);
    },
    openSource,
    mergePullRequests: async () => void (await (await opening)?.mergePullRequests()),
    async deployAgain() {
      const source = await openSource();
      await source.collectChanges();
      const deploy = (...options: string[]) => tool.deploy(join(source.clone, sourcePath), options);
      const refusal = await deploy().then(() => undefined, describeFailure);
      // A source that a responder has broken cannot be deployed at all.
      if (refusal !== undefined) await deploy('--force-conflicts').catch(() => undefined);
      return refusal;
    },
    [Symbol.asyncDispose]: async () => (await opening?.catch(() => undefined))?.[Symbol.asyncDispose](),
  };
}

const formatYaml = (value: unknown): string => stringify(value, { lineWidth: 0, version: '1.1' });

const getFileName = ({ kind, metadata }: Manifest): string => `${metadata.name}-${kind.toLowerCase()}.yaml`;

const openApply: OpenPipeline = async (tools, namespaces) => {
  const { cluster } = tools;
  const apply = ['apply', '--server-side', '--field-manager=deploy', `--kubeconfig=${cluster.kubeconfig}`];
  let applied: readonly Manifest[] = [];
  return createPipeline(tools, namespaces, {
    async release(manifests, overwrite) {
      for (const old of applied)
        if (!manifests.map(getId).includes(getId(old)))
          await cluster.send('DELETE', getApiPath(old)).catch(ignoreNotFound);
      for (const manifest of manifests) {
        const isCurrent = overwrite
          ? await cluster.send('PUT', `${getApiPath(manifest)}?fieldManager=deploy`, manifest).catch(ignoreNotFound)
          : applied.some((old) => isDeepStrictEqual(old, manifest));
        if (!isCurrent) await applyManifest(cluster, manifest);
      }
      applied = manifests;
      const files = Object.fromEntries(manifests.map((manifest) => [getFileName(manifest), formatYaml(manifest)]));
      return { ...files, 'kustomization.yaml': formatYaml({ resources: Object.keys(files) }) };
    },
    deploy: (directory, options) => run('kubectl', [...apply, `--kustomize=${directory}`, ...options]),
  });
};

/** As in most charts, every object is labeled with the chart's version, so every upgrade changes every object. */
const formatTemplate = (manifest: Manifest): string =>
  formatYaml(setField(manifest, ['metadata', 'labels', 'helm.sh/chart'], '{{ .Chart.Name }}-{{ .Chart.Version }}'));

const openHelm: OpenPipeline = async (tools, namespaces) => {
  const [namespace = ''] = namespaces;
  const [name = ''] = namespace.split('-');
  const chart = join(tools.directory, 'charts', namespace);
  const target = [`--kubeconfig=${tools.cluster.kubeconfig}`, `--namespace=${namespace}`];
  const upgrade = (directory: string, options: string[]) =>
    run('helm', ['upgrade', name, directory, '--install', '--disable-openapi-validation', ...options, ...target]);
  let revision = 0;
  return createPipeline(tools, namespaces, {
    async release(manifests) {
      // As in most charts, Secrets have a template of their own. A reader may be refused a file that has one.
      const { secrets = [], others = [] } = Object.groupBy(manifests, ({ kind }) =>
        kind === 'Secret' ? 'secrets' : 'others',
      );
      const files = {
        'Chart.yaml': formatYaml({ apiVersion: 'v2', name, version: `1.${revision++}.0` }),
        'templates/all.yaml': others.map(formatTemplate).join('---\n'),
        'templates/secrets.yaml': secrets.map(formatTemplate).join('---\n'),
      };
      for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(chart, path)), { recursive: true });
        writeFileSync(join(chart, path), text);
      }
      await upgrade(chart, ['--force-conflicts']);
      return files;
    },
    // Without options for values, Helm keeps those that a responder has set in the release.
    deploy: upgrade,
  });
};

/** Returns the files of a kustomization in which every ConfigMap is generated. */
function buildKustomization(manifests: readonly Manifest[]): Record<string, string> {
  const contents: Record<string, string> = {};
  const addFile = (path: string, content: Json): string => {
    contents[path] = String(content);
    return path;
  };
  const { generated = [], plain = [] } = Object.groupBy(manifests, ({ kind }) =>
    kind === 'ConfigMap' ? 'generated' : 'plain',
  );
  const configMapGenerator = generated.map(({ metadata, data }) => {
    const { name, namespace } = metadata;
    const { files, literals } = Object.groupBy(listChildren(data), ([, value]) =>
      String(value).includes('\n') ? 'files' : 'literals',
    );
    const annotations = getField(metadata, ['annotations']);
    return {
      name,
      namespace,
      options: annotations && { annotations },
      files: files?.map(([key, value]) => addFile(`${name}/${key}`, value)),
      literals: literals?.map(([key, value]) => `${key}=${value}`),
    };
  });
  const resources = plain.map((manifest) => {
    // The generated names roll out the pods, so the checksum, which is their only annotation, is not needed.
    const source = isServer(manifest) ? setField(manifest, checksumPath.slice(0, -1), undefined) : manifest;
    return addFile(getFileName(manifest), formatYaml(source));
  });
  return { ...contents, 'kustomization.yaml': formatYaml({ resources, configMapGenerator }) };
}

const openArgoCd: OpenPipeline = async (tools, [name = '']) => {
  const [source, argo] = await Promise.all([createSource(tools, name, []), tools.getArgoCd()]);
  let hasApplication = false;
  return {
    async release(manifests) {
      const commit = await source.commitRelease(buildKustomization(manifests));
      if (!hasApplication)
        await argo.createApplication({ name, namespace: name, repository: source.repository, path: sourcePath });
      hasApplication = true;
      await argo.refresh(name, commit);
    },
    openSource: async () => source,
    async mergePullRequests() {
      const commit = await source.mergePullRequests();
      if (commit !== undefined) await argo.refresh(name, commit);
    },
    // Argo CD always forces.
    deployAgain: async () => argo.refresh(name, await source.collectChanges()).then(() => undefined, describeFailure),
    async [Symbol.asyncDispose]() {
      await argo.deleteApplication(name);
      await source[Symbol.asyncDispose]();
    },
  };
};

/** Each opens the pipeline of the installation with the given namespaces. */
export const pipelines: Record<Delivery, OpenPipeline> = { apply: openApply, helm: openHelm, 'argo-cd': openArgoCd };

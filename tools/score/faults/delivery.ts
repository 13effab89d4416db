// Releases manifests with server-side apply, with Helm, or through Gitea and Argo CD.
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import { stringify } from 'yaml';
import type { Json } from '../../../src/contracts/common/json.ts';
import type { ArgoCd } from '../../node/argo-cd.ts';
import type { Gitea, GiteaRepository } from '../../node/gitea.ts';
import type { Delivery } from './case.ts';
import { checksumPath } from './change.ts';
import { applyManifest, type Cluster, getApiPath, ignoreNotFound } from './cluster.ts';
import { getField, getId, isServer, listChildren, type Manifest, setField } from './manifests.ts';

/** What releases need. */
export interface DeliveryTools {
  cluster: Cluster;
  /** For charts. */
  directory: string;
  /** Starts the servers at the first call. */
  getGitOps(): Promise<{ gitea: Gitea; argo: ArgoCd }>;
  /** Gives the responder access to a repository, until the result is disposed. */
  connectRepository?: ((name: string, repository: GiteaRepository) => Promise<AsyncDisposable>) | undefined;
}

/** Releases the manifests of one installation. */
export interface Pipeline extends Partial<AsyncDisposable> {
  /** Applies the manifests and deletes those that are gone. With `overwrite`, edits by others are lost. */
  release(manifests: readonly Manifest[], overwrite: boolean): Promise<void>;
  /** Merges the open pull requests, and waits until they are applied. */
  mergePullRequests?(): Promise<void>;
}

type OpenPipeline = (tools: DeliveryTools, namespace: string) => Promise<Pipeline>;

const formatYaml = (value: unknown): string => stringify(value, { lineWidth: 0, version: '1.1' });

const openApply: OpenPipeline = async ({ cluster }) => {
  let applied: readonly Manifest[] = [];
  return {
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
    },
  };
};

/** As in most charts, every object is labeled with the chart's version, so every upgrade changes every object. */
const formatTemplate = (manifest: Manifest): string =>
  formatYaml(setField(manifest, ['metadata', 'labels', 'helm.sh/chart'], '{{ .Chart.Name }}-{{ .Chart.Version }}'));

const openHelm: OpenPipeline = async ({ cluster, directory }, namespace) => {
  const [name = ''] = namespace.split('-');
  const chart = join(directory, 'charts', namespace);
  mkdirSync(join(chart, 'templates'), { recursive: true });
  let revision = 0;
  return {
    async release(manifests) {
      writeFileSync(join(chart, 'Chart.yaml'), formatYaml({ apiVersion: 'v2', name, version: `1.${revision++}.0` }));
      writeFileSync(join(chart, 'templates/all.yaml'), manifests.map(formatTemplate).join('---\n'));
      const target = [`--kubeconfig=${cluster.kubeconfig}`, `--namespace=${namespace}`];
      const options = ['--install', '--force-conflicts', '--disable-openapi-validation'];
      await promisify(execFile)('helm', ['upgrade', name, chart, ...options, ...target]);
    },
  };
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
    return addFile(`${manifest.metadata.name}-${manifest.kind.toLowerCase()}.yaml`, formatYaml(source));
  });
  return { ...contents, 'kustomization.yaml': formatYaml({ resources, configMapGenerator }) };
}

const openArgoCd: OpenPipeline = async ({ getGitOps, connectRepository }, name) => {
  const { gitea, argo } = await getGitOps();
  const repository = await gitea.createRepository(name);
  const connection = await connectRepository?.(name, repository);
  let revision = 0;
  return {
    async release(manifests) {
      const old = (await repository.git('ls-files', 'deploy')).split('\n').filter(Boolean);
      const files = Object.entries(buildKustomization(manifests)).map(([path, text]) => [`deploy/${path}`, text]);
      const commit = await repository.push(
        Object.fromEntries([...old.map((path) => [path, null]), ...files]),
        `Release ${++revision}`,
      );
      if (revision === 1) await argo.createApplication({ name, namespace: name, repository, path: 'deploy' });
      await argo.refresh(name, commit);
    },
    async mergePullRequests() {
      for (const { number } of (await repository.listPullRequests()).reverse())
        await argo.refresh(name, await repository.merge(number));
    },
    async [Symbol.asyncDispose]() {
      await argo.deleteApplication(name);
      await connection?.[Symbol.asyncDispose]();
    },
  };
};

/** Each opens the pipeline of the installation with the given first namespace. */
export const pipelines: Record<Delivery, OpenPipeline> = { apply: openApply, helm: openHelm, 'argo-cd': openArgoCd };

import { diffLines } from 'diff';
import { stringify } from 'yaml';
import { openPrograms } from '../../../src/adapters/renderer/programs.ts';
import { createRenderer } from '../../../src/adapters/renderer/renderer.ts';
import type { Json } from '../../../src/contracts/common/json.ts';
import { Repository } from '../../../src/contracts/gitops/repository.ts';
import type { FieldPath, SourceEdit } from '../../../src/contracts/gitops/source.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { locateSource } from '../../../src/core/planning/gitops/locate.ts';
import { chooseEdit } from '../../../src/core/planning/gitops/proof/choose.ts';
import type { ClusterObjects } from '../../../src/core/planning/gitops/proof/environments.ts';
import { openDependencies } from '../../../src/core/planning/gitops/proof/open.ts';
import { openProver } from '../../../src/core/planning/gitops/proof/prove.ts';
import { toBytes } from '../../../src/core/planning/gitops/proof/tree.ts';
import { createCheckout } from '../../../src/core/planning/gitops/sources/checkout.ts';
import { listCandidates } from '../../../src/core/planning/gitops/sources/edit.ts';
import { addRevert } from '../../../src/core/planning/gitops/sources/revert.ts';
import { diffSource, withField } from '../../../src/core/planning/source-changes.ts';
import { formatEffect } from '../../../src/views/gitops/source.ts';

/** The text of each file. */
export type Files = Record<string, string>;

/** Opens a repository whose commits are numbered from 0. Each one adds to the files of the one before. */
export function openFiles(...commits: Files[]) {
  const at = (commit: string): Files => Object.assign({}, ...commits.slice(0, Number(commit) + 1));
  return {
    readFile: async (commit: string, path: string) => at(commit)[path],
    async listDirectory(commit: string, directory: string) {
      const files = at(commit);
      const prefix = directory && `${directory}/`;
      const inside = Object.keys(files).filter((path) => path.startsWith(prefix));
      const names = new Set(inside.map((path) => path.slice(prefix.length).replace(/\/.*/, '')));
      return [...names].map((name) => ({ name, isDirectory: files[prefix + name] === undefined }));
    },
    listHistory: async (_commit: string, path: string) =>
      commits
        .flatMap((files, index) =>
          Object.keys(files).some((file) => file.startsWith(path))
            ? { commit: String(index), parent: index > 0 ? String(index - 1) : undefined }
            : [],
        )
        .reverse(),
    listChangedFiles: async (commit: string) => Object.keys(commits[Number(commit)] ?? {}),
  };
}

/** Applies the first candidate to files in memory and returns those that changed. */
export async function editFiles(files: Files, edit: SourceEdit): Promise<Files> {
  const [best] = await listCandidates(() => createCheckout(openFiles(files), '0'), edit);
  return Object.fromEntries(best?.files.map(({ path, after }) => [path, after]) ?? []);
}

const url = 'https://git.example/shop/deploy';
const apiVersions: Record<string, string> = {
  Application: 'argoproj.io/v1alpha1',
  Kustomization: 'kustomize.toolkit.fluxcd.io/v1',
  HelmRelease: 'helm.toolkit.fluxcd.io/v2',
  Deployment: 'apps/v1',
};

/** A field and its planned value. */
export type Change = [FieldPath, Json];

/** The labels of an object that HelmRelease `notes`, Kustomization `apps` or Application `notes` deploys. */
export const byHelm = { 'helm.toolkit.fluxcd.io/name': 'notes' };
export const byFlux = { 'kustomize.toolkit.fluxcd.io/name': 'apps' };
export const byArgo = { 'argocd.argoproj.io/instance': 'notes' };

export const print = (value: unknown): string => stringify(value, { aliasDuplicateObjects: false, lineWidth: 0 });

/** Builds an object in the namespace `shop`. */
export const object = (kind: string, name: string, rest: object, labels = {}): KubeObject => ({
  apiVersion: apiVersions[kind] ?? 'v1',
  kind,
  metadata: { namespace: 'shop', name, labels },
  ...rest,
});
export const kustomization = (spec = {}) =>
  object('Kustomization', 'apps', {
    spec: { path: './prod', sourceRef: { kind: 'GitRepository', name: 'deploy' }, ...spec },
  });
export const application = (source: object, name = 'notes', labels = {}) =>
  object(
    'Application',
    name,
    { spec: { destination: { namespace: 'shop' }, source: { repoURL: url, ...source } } },
    labels,
  );

/**
 * Finds the edit for a change to the first object of a cluster, which also has the Kustomization `apps`.
 *
 * @param options.searchPath - Where Helm and Kustomize are. By default, neither is installed.
 * @returns `edit` has the changed files and their added lines.
 */
export async function planEdit(
  [live, ...others]: KubeObject[],
  [path, value]: Change,
  commits: Files[],
  options: { searchPath?: string; mappings?: object[]; otherClusters?: ClusterObjects[] } = {},
): Promise<{ is: string; edit?: string; effects?: string[]; reason?: string }> {
  if (live === undefined) throw new Error('no object');
  const all = [live, ...others, kustomization(), object('GitRepository', 'deploy', { spec: { url } })];
  const list = async (kind: string) => all.filter((item) => item.kind === kind);
  const find = async (kind: string, name: string) =>
    (await list(kind)).filter(({ metadata }) => metadata.name === name).slice(0, 1);
  const cluster = {
    list,
    findGitOpsObjects: find,
    listByType: ({ kind }: { kind: string }) => list(kind),
    get: async ({ kind, name }: { kind: string; name: string }) => (await find(kind, name))[0],
  };
  const connection = { id: 'a', tenant: 'a', provider: 'github', url, connectedAt: '2026-01-01T00:00:00.000Z' };
  const repository = Repository.parse({ ...connection, mappings: options.mappings ?? [] });
  const [git, head] = [openFiles(...commits), String(commits.length - 1)];
  const files = commits.flatMap((commit) => Object.entries(commit));
  const context = {
    renderer: {
      ...openDependencies(
        createRenderer(openPrograms(options.searchPath ?? '')).open({ seconds: 120, repository: url }),
      ),
      fetchRepository: () => Promise.reject(new Error('no other repository')),
      downloadChart: () => Promise.reject(new Error('no published chart')),
    },
    tree: { files: new Map(files.map(([file, text]) => [file, toBytes(text)])), links: new Map() },
    isEdited: (other: string) => other === url,
    cluster,
    clusterName: 'prod',
    searchOtherClusters: async () => options.otherClusters ?? [],
    mappings: repository.mappings,
  };
  const changes = diffSource(live, withField(live, path, value));
  try {
    const { edit } = await locateSource({ cluster, clusterName: 'prod', repositories: [repository] }, live, changes);
    const candidates = await listCandidates(() => createCheckout(git, head), await addRevert(git, head, edit));
    const { candidate, effects, ...choice } = await chooseEdit(
      candidates,
      (await openProver(context, [{ live, planned: changes }])).prove,
    );
    const edits = candidate.files.map(({ path: file, before, after }) => {
      const lines = diffLines(before, after).flatMap(({ added, value: text }) => (added ? text : []));
      return `${file}: ${lines.join('').trim().replace(/\s+/g, ' ')}`;
    });
    return {
      ...choice,
      edit: edits.join('; '),
      effects: effects.filter(({ isIncidental }) => !isIncidental).map(formatEffect),
    };
  } catch (error) {
    return { is: 'refused', reason: (error as Error).message };
  }
}

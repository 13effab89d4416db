// The fields of Argo CD and Flux objects that Mendgate reads.
// Source: the CRDs of Argo CD (argoproj.io/v1alpha1) and Flux (toolkit.fluxcd.io).
import * as z from 'zod';
import { Json } from '../../../contracts/common/json.ts';
import type { GitOpsKind, SourceChange } from '../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { parseImage } from '../../../shared/kubernetes/image.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import { cannotEdit } from './sources/checkout.ts';

const text = z.string().optional();
const list = <T extends z.ZodType>(item: T) => z.array(item).default([]);
const strings = z.array(z.string()).optional();

/** Names a Flux source or a ConfigMap. */
export const SourceRef = z.object({ kind: z.string(), name: z.string(), namespace: text });
export type SourceRef = z.infer<typeof SourceRef>;

const ArgoSource = z.object({
  repoURL: z.string(),
  targetRevision: text,
  path: text,
  chart: text,
  ref: text,
  plugin: z.unknown().optional(),
  directory: z.object({ recurse: z.boolean().optional() }).optional(),
  kustomize: z.looseObject({ namespace: text, images: strings, components: strings }).optional(),
  helm: z
    .object({
      releaseName: text,
      valueFiles: list(z.string()),
      ignoreMissingValueFiles: z.boolean().optional(),
      values: text,
      valuesObject: Json.optional(),
      parameters: list(
        z.object({ name: z.string(), value: z.coerce.string().default(''), forceString: z.boolean().optional() }),
      ),
      fileParameters: list(z.unknown()),
    })
    .optional(),
});
export type ArgoSource = z.infer<typeof ArgoSource>;

/** What a source says about how it is rendered. */
export const ArgoOptions = ArgoSource.pick({ kustomize: true, helm: true });
export type ArgoOptions = z.infer<typeof ArgoOptions>;

const ArgoSources = z.object({ source: ArgoSource.optional(), sources: list(ArgoSource) });

/** The spec of an Application, or of the template of an ApplicationSet. */
export const ApplicationSpec = ArgoSources.extend({ destination: z.object({ namespace: text }) });

const ArgoSync = ArgoSources.extend({ revision: text, revisions: strings });
export const ApplicationStatus = z.object({
  history: list(ArgoSync.extend({ deployedAt: text })),
  operationState: z.object({ startedAt: text, syncResult: ArgoSync.optional() }).optional(),
});

/** Lists the sources of an Application or of a sync. Argo CD ignores `source` if there are `sources`. */
export const listArgoSources = ({ source, sources = [] }: Partial<z.infer<typeof ArgoSources>>): ArgoSource[] =>
  sources.length > 0 || source === undefined ? sources : [source];

/** Whether a source produces objects, unlike one that only holds values files. */
export const isRendered = ({ path, chart }: ArgoSource): boolean => path !== undefined || chart !== undefined;

/** Returns the revision that a source follows. Undefined is the default branch. */
export const getArgoRevision = ({ targetRevision }: ArgoSource): string | undefined =>
  targetRevision === 'HEAD' ? undefined : targetRevision || undefined;

/**
 * Lists a source's values files, in rising precedence. One named `$name/path` is in the source whose `ref` is `name`.
 *
 * @returns Each `file` is relative to the source's path, or to the root if it starts with a slash.
 */
export const listArgoValueFiles = (source: ArgoSource, sources: readonly ArgoSource[]) =>
  (source.helm?.valueFiles ?? []).map((file) => {
    const origin = sources.find(({ ref }) => file.startsWith(`$${ref}/`));
    return origin ? { origin, file: file.slice(file.indexOf('/')) } : { origin: source, file };
  });

/** Names the files in a source's directory that override its options, in rising precedence. */
export const listOverrideFiles = ({ metadata: { name, namespace } }: KubeObject): string[] => [
  '.argocd-source.yaml',
  `.argocd-source-${name}.yaml`,
  // This is the name of an Application outside Argo CD's own namespace.
  ...(namespace ? [`.argocd-source-${namespace}_${name}.yaml`] : []),
];

/** Finds the entry of `kustomize.images` that sets an image, and returns its position and its new text. */
export function findImageOverride(entries: readonly string[], { before, after }: SourceChange) {
  const index = entries.findIndex((item) => parseImage(item.split('=').at(-1)).name === parseImage(before).name);
  const entry = entries[index];
  if (entry === undefined) return undefined;
  const original = parseImage(entry.split('=')[0]).name;
  return {
    index,
    after: `${entry.includes('=') || original !== parseImage(after).name ? `${original}=` : ''}${after}`,
  };
}

/** The spec of a Flux Kustomization. */
export const KustomizationSpec = z.looseObject({
  sourceRef: SourceRef,
  path: text,
  targetNamespace: text,
  components: strings,
  patches: z.array(z.looseObject({ patch: z.string(), target: z.looseObject({ kind: text }).optional() })).optional(),
  images: z.array(z.object({ name: z.string(), newName: text, newTag: text, digest: text })).optional(),
});

export const HelmReleaseSpec = z.object({
  releaseName: text,
  targetNamespace: text,
  values: Json.optional(),
  valuesFrom: list(z.object({ kind: z.string(), name: z.string(), valuesKey: text, targetPath: text })),
  postRenderers: list(z.object({ kustomize: z.record(z.string(), Json) })),
  chartRef: SourceRef.optional(),
  chart: z
    .object({
      spec: z.object({
        chart: z.string(),
        version: text,
        sourceRef: SourceRef,
        reconcileStrategy: text,
        valuesFiles: list(z.string()),
      }),
    })
    .optional(),
});
export type HelmReleaseSpec = z.infer<typeof HelmReleaseSpec>;

/** The spec of a GitRepository, HelmRepository or OCIRepository. */
export const FluxSourceSpec = z.object({
  url: z.string(),
  ref: z.object({ branch: text, name: text, tag: text, commit: text, semver: text }).default({}),
});

/** The status of a Flux Kustomization or HelmRelease. */
export const FluxStatus = z.object({
  lastAppliedRevision: text,
  lastAttemptedRevision: text,
  history: list(
    z.object({
      firstReconciled: text,
      lastDeployed: text,
      chartVersion: text,
      metadata: z.object({ revision: text }).optional(),
    }),
  ),
});

/** Whether an object deploys others from a source. */
export const isOwner = ({ kind, apiVersion }: KubeObject): boolean =>
  ['Application', 'Kustomization', 'HelmRelease'].includes(kind) && isGitOpsVersion(apiVersion);

/** Whether an `apiVersion` is one of Argo CD or Flux. */
export const isGitOpsVersion = (apiVersion: string): boolean =>
  /^argoproj\.io\/|\.toolkit\.fluxcd\.io\//.test(apiVersion);

/** @throws MendgateError `Unprocessable` if the spec does not match the schema. */
export function parseSpec<T>(schema: z.ZodType<T>, { kind, metadata, spec }: KubeObject): T {
  const parsed = schema.safeParse(spec);
  if (!parsed.success) throw cannotEdit(`the spec of ${kind} ${metadata.name} is not supported`);
  return parsed.data;
}

/** Lists the objects in the cluster that a reference may name. Without a namespace, there can be several. */
export async function listReferenced(
  cluster: Pick<Cluster, 'findGitOpsObjects'>,
  { kind, namespace, name }: { kind: GitOpsKind; namespace?: string | undefined; name: string },
): Promise<KubeObject[]> {
  const named = (await cluster.findGitOpsObjects?.(kind, name)) ?? [];
  return named.filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace);
}

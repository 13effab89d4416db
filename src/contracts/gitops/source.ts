import * as z from 'zod';
import { Json } from '../common/json.ts';

/** The Argo CD and Flux kinds that lead to an object's source, with their API versions, newest first. */
export const gitOpsKinds = {
  Application: { group: 'argoproj.io', versions: ['v1alpha1'], plural: 'applications' },
  Kustomization: { group: 'kustomize.toolkit.fluxcd.io', versions: ['v1', 'v1beta2'], plural: 'kustomizations' },
  HelmRelease: { group: 'helm.toolkit.fluxcd.io', versions: ['v2', 'v2beta2', 'v2beta1'], plural: 'helmreleases' },
  GitRepository: { group: 'source.toolkit.fluxcd.io', versions: ['v1', 'v1beta2'], plural: 'gitrepositories' },
} as const;
export type GitOpsKind = keyof typeof gitOpsKinds;

/** Selects a list element by its merge key. `index` is its position in the live object. */
const ElementSelector = z.strictObject({ key: z.string(), value: z.union([z.string(), z.number()]), index: z.int() });

/** A field change that does not depend on the order of lists, which may differ between Git and the cluster. */
export const SourceChange = z.strictObject({
  path: z.array(z.union([z.string(), ElementSelector])),
  before: Json.optional(),
  after: Json.optional(),
});
export type SourceChange = z.infer<typeof SourceChange>;
export type FieldPath = SourceChange['path'];

const ObjectName = z.strictObject({ kind: z.string(), namespace: z.string().optional(), name: z.string() });

/** A live container of the objects that are deployed together. */
const ReleaseContainer = z.strictObject({
  workload: z.string(),
  name: z.string(),
  image: z.string(),
  /** Whether it runs the application, unlike a sidecar or an init container. */
  isMain: z.boolean(),
  /** The changed fields whose live value it has too, although the plan does not change it. */
  sameFields: z.array(z.string()),
});
export type ReleaseContainer = z.infer<typeof ReleaseContainer>;

/** What the cluster says about the objects that are deployed together. It tells equal values apart. */
const Release = z.strictObject({
  /** The names of the release and its chart, which say nothing about a workload's role in it. */
  names: z.array(z.string()),
  /** The chart or subchart that the object's label names. */
  chart: z.string().optional(),
  containers: z.array(ReleaseContainer),
});
export type Release = z.infer<typeof Release>;

/** A commit, its first parent, and some of the files in which they differ. */
const CommitFiles = z.strictObject({ commit: z.string(), parent: z.string(), files: z.array(z.string()) });
export type CommitFiles = z.infer<typeof CommitFiles>;

/** Changes to an object, and the directory that it is rendered from. All paths are relative to the repository root. */
export const SourceEdit = z.strictObject({
  object: ObjectName,
  changes: z.array(SourceChange),
  /** Absent if only the values of a chart are in the repository. */
  directory: z.string().optional(),
  /** Whether plain manifests are also read from subdirectories. */
  recursive: z.boolean().optional(),
  /** Replaces the namespace in the manifests. */
  targetNamespace: z.string().optional(),
  /** The namespace of manifests that have none. */
  defaultNamespace: z.string().optional(),
  valueFiles: z.array(z.string()).optional(),
  /** The files that override the options of an Application if they exist, in rising precedence. */
  overrideFiles: z.array(z.string()).optional(),
  /** The dotted paths of Helm values that are set outside the values files. */
  overriddenValues: z.array(z.string()).optional(),
  /** The object and field that hold the values, such as a HelmRelease. `directory` then defines that object. */
  inline: z.strictObject({ object: ObjectName, path: z.array(z.string()) }).optional(),
  /** The components that the managing object adds to the kustomization. */
  components: z.array(z.string()).optional(),
  release: Release.optional(),
  /** Why the value cannot be traced. A revert is still possible. */
  untraceable: z.string().optional(),
  /** A commit that made the opposite changes, and the files in which it did. */
  revert: CommitFiles.optional(),
});
export type SourceEdit = z.infer<typeof SourceEdit>;

/** Sets one value in a YAML file. The elements of a list are selected by their position, from 0. */
export const Assignment = z.strictObject({
  file: z.string(),
  /** The position of the document in the file, from 0. */
  document: z.int().min(0),
  path: z.array(z.string()).min(1),
  value: Json,
});
export type Assignment = z.infer<typeof Assignment>;

/** Something that an edit changes in the rendered source besides the planned fields. */
export const RenderedEffect = z.strictObject({
  type: z.enum(['added', 'changed', 'removed']),
  /** Such as `CronJob cleanup`. */
  object: z.string(),
  field: z.string().optional(),
  /** The values as they are shown, with secrets hidden. A Secret has none. */
  before: z.string().optional(),
  after: z.string().optional(),
  /** Set for what only follows from the planned change: a checksum, a version label or a replaced ConfigMap. */
  isIncidental: z.boolean().optional(),
});
export type RenderedEffect = z.infer<typeof RenderedEffect>;

/** A pull request that a plan will open. */
export const PlannedPullRequest = z.strictObject({
  /** The URL of a connected repository. */
  repository: z.string(),
  branch: z.string(),
  /** The commit that the approved diff is based on. */
  commit: z.string(),
  edit: SourceEdit,
  /** The edits of the other objects that the pull request changes. */
  others: z.array(SourceEdit).optional(),
  /** Set if the edit reverts all that these commits, newest first, did to their files. Such an edit is always proven. */
  undoes: z.array(CommitFiles).min(1).optional(),
  /** The hash of the added and removed lines and their fields. Execution edits the latest commit and must get the same. */
  digest: z.string(),
  /** Why rendering could not prove the edit. Only a revert gets a pull request then. */
  unprovenReason: z.string().optional(),
  /** The edit, if an LLM found it instead of tracing. Such an edit is always proven. */
  suggested: z.array(Assignment).optional(),
});
export type PlannedPullRequest = z.infer<typeof PlannedPullRequest>;

import type { SourceMapping } from '../../../../contracts/gitops/repository.ts';
import type { HelmParameter } from '../../../../contracts/remediation/helm.ts';
import type { ChartRef } from '../../../platform/ports/git.ts';
import type { Overrides } from './kustomize.ts';

/** A path in the edited repository, or in the one that `remote` names. */
export interface Place {
  path: string;
  remote?: { url: string; revision: string | undefined };
}

/** What one Application, Kustomization, HelmRelease or mapping renders. */
export interface RenderSource {
  /** Such as `Application shop`. */
  label: string;
  /** The mapping that declares it. */
  mapping?: SourceMapping;
  /** Set for a kustomization that is taken to be deployed only because nothing includes it. */
  isAssumed?: boolean;
  /** A directory with manifests, a kustomization or a chart, or a published chart. `problem` says why it is unknown. */
  from: Place | ChartRef | { problem: string };
  /** The namespace of objects that have none. */
  namespace: string;
  recursive?: boolean;
  overrides?: Overrides;
  /** The files that replace `overrides` and `helm` if they exist. They are read when the source is rendered. */
  overrideFiles?: string[];
  helm?: {
    release: string;
    /** Flux upgrades a release. Argo CD renders each revision as an installation. */
    isUpgrade?: boolean | undefined;
    valueFiles: Place[];
    skipsMissingFiles?: boolean;
    /** YAML documents that override the files. */
    values?: string[];
    parameters?: HelmParameter[];
  };
  /** What the real renderer reads and Mendgate cannot. With any, an edit is not proven. */
  gaps?: string[];
}

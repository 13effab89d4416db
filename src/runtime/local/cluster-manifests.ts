import { buildManifests, renderManifestsYaml } from '../../adapters/kubernetes/manifests.ts';

/** Renders the manifests that grant Mendgate access to a cluster, as YAML documents or a JSON List. */
export const renderClusterManifests = (format: 'yaml' | 'json'): string =>
  format === 'yaml'
    ? renderManifestsYaml().trimEnd()
    : JSON.stringify({ apiVersion: 'v1', kind: 'List', items: buildManifests() }, null, 2);

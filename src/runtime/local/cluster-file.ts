import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { stringify } from 'yaml';
import * as z from 'zod';
import { createEvidenceSchema } from '../../adapters/evidence/registry.ts';
import { getDataLayout } from '../../adapters/filesystem/layout.ts';
import { writePrivateFile } from '../../adapters/filesystem/private-file.ts';
import { readTextFile } from '../../adapters/shared/limited-file.ts';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import { ClusterConfig } from '../../contracts/deployment/clusters.ts';
import { parseYaml } from '../../shared/common/parse-yaml.ts';
import { locateDocs } from './docs.ts';

const Evidence = createEvidenceSchema({ credentialFile: z.string().min(1).optional() });
/** A cluster's evidence sources in local mode. */
export type Evidence = z.infer<typeof Evidence>;
/** A cluster of a local server. */
export type LocalCluster = ClusterConfig & { evidence?: Evidence | undefined };

const evidenceOptions = {
  evidence: Evidence.optional(),
  prometheus: z
    .never('replace it with evidence: [{ type: prometheus, url: URL, credentialFile: TOKEN_FILE }]')
    .optional(),
};
const [Kubeconfig, InCluster] = ClusterConfig.options;
const ListedCluster = z.discriminatedUnion('kind', [
  Kubeconfig.safeExtend(evidenceOptions),
  InCluster.safeExtend(evidenceOptions),
]);
const ClusterFile = z.strictObject({ clusters: z.array(ListedCluster).max(200) });

/** The names of the demo cluster and of no cluster. */
export const reservedClusterIds: readonly string[] = ['demo'];

/** Reads a list of clusters, or throws `InvalidInput` with the file and key. */
export const readClusterFile = (file: string): LocalCluster[] =>
  readYaml(file, ClusterFile, locateDocs('docs/guides/connect-clusters.md')).clusters;

function readYaml<T>(file: string, schema: z.ZodType<T>, guide: string): T {
  try {
    return schema.parse(parseYaml(readTextFile(file)));
  } catch (error) {
    const reason = error instanceof z.ZodError ? formatIssues(error) : (error as Error).message;
    throw new MendgateError('InvalidInput', `${file}: ${reason}`, `See ${guide} for the format.`);
  }
}

/** Replaces a list of clusters. */
export const writeClusterFile = (file: string, clusters: readonly LocalCluster[]): void =>
  writePrivateFile(file, stringify({ clusters }));

/**
 * Lists a server's clusters: those of its options, those in `file`, and those that `clusters connect` saved.
 *
 * @throws MendgateError `InvalidInput` for an invalid file, or a name that is reserved or used twice.
 */
export function loadClusters(given: readonly LocalCluster[], data: string, file?: string): LocalCluster[] {
  const files = [file ?? [], [getDataLayout(data).clusters].filter(existsSync)].flat().map((path) => resolve(path));
  const listed = [...new Set(files)].flatMap((path) =>
    readClusterFile(path).map((config) => resolvePaths(config, path)),
  );
  const taken = [...reservedClusterIds, ...given.map(({ id }) => id)];
  for (const { id } of listed) {
    if (taken.includes(id))
      throw new MendgateError(
        'InvalidInput',
        `the cluster name ${id} is reserved or used twice`,
        `Rename it in ${files.join(' or ')}.`,
      );
    taken.push(id);
  }
  return [...given, ...listed];
}

const resolvePaths = (config: LocalCluster, file: string): LocalCluster => ({
  ...config,
  ...('path' in config && config.path !== undefined && { path: resolve(dirname(file), config.path) }),
  ...(config.evidence && { evidence: resolveCredentials(config.evidence, file) }),
});

const resolveCredentials = (evidence: Evidence, file: string): Evidence =>
  evidence.map(({ credentialFile, ...config }) => ({
    ...config,
    credentialFile: credentialFile && resolve(dirname(file), credentialFile),
  }));

/** The command line options that name a cluster's evidence sources. */
export interface EvidenceOptions {
  /** A YAML file with a list like a cluster's `evidence`. */
  evidence?: string;
  prometheus?: string;
  prometheusToken?: string;
}

/**
 * Lists the evidence sources of a command line. `--prometheus` is short for one entry.
 *
 * @throws MendgateError `InvalidInput` for an invalid file or URL, or a token without a URL.
 */
export function readEvidenceOptions({ evidence, prometheus: url, prometheusToken }: EvidenceOptions): Evidence {
  const listed =
    evidence === undefined
      ? []
      : resolveCredentials(readYaml(evidence, Evidence, locateDocs('docs/guides/evidence-sources.md')), evidence);
  if (url === undefined && prometheusToken === undefined) return listed;
  const { data } = Evidence.safeParse([{ type: 'prometheus', url, credentialFile: prometheusToken }]);
  if (data !== undefined) return [...data, ...listed];
  throw new MendgateError(
    'InvalidInput',
    url === undefined ? '--prometheus-token requires --prometheus' : '--prometheus must be a URL without credentials',
    'Example: --prometheus http://127.0.0.1:9090',
  );
}

/** Configures the cluster that this pod runs in. It is read-only unless the other identities' tokens are mounted. */
export function getInClusterConfig(id: string): ClusterConfig {
  const findToken = (name: string) => [`/var/run/secrets/mendgate/${name}/token`].find(existsSync);
  return ClusterConfig.parse({
    id,
    kind: 'in-cluster',
    dryRun: findToken('dry-run'),
    executor: findToken('executor'),
  });
}

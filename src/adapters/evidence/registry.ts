import * as z from 'zod';
import { CredentialMask } from '../../contracts/common/credential-mask.ts';
import type { Cluster, SignalSource } from '../../core/ports.ts';
import { cloudwatch } from './cloudwatch/source.ts';
import { prometheus } from './prometheus/source.ts';
import type { EvidenceSource, SourceContext } from './source.ts';

/** All evidence sources. Configuration, IAM, connection tests and the reference are derived from this list. */
export const evidenceSources = [prometheus, cloudwatch] as const;

/** One entry in a cluster's `evidence`, without the location of its credential. */
export type EvidenceConfig = z.infer<(typeof evidenceSources)[number]['config']>;

/** Returns the definition of a configured source. */
export const getEvidenceSource = ({ type }: EvidenceConfig): EvidenceSource =>
  evidenceSources.find(({ config }) => config.shape.type.value === type) as EvidenceSource;

/**
 * Builds the schema of a cluster's `evidence`.
 *
 * @param credential - The option that says where this deployment keeps a source's credential.
 * @param isEks - Whether the cluster has a reader role, which the sources with `awsActions` need.
 */
export function createEvidenceSchema<S extends z.ZodRawShape>(credential: S, isEks = false) {
  const options = evidenceSources.map(({ config }: EvidenceSource) => config.extend(credential));
  const entry = z.discriminatedUnion('type', options as never) as z.ZodType<EvidenceConfig & z.infer<z.ZodObject<S>>>;
  const usable = entry.refine((config) => isEks || getEvidenceSource(config).awsActions === undefined, {
    path: ['type'],
    error: 'is available only for EKS clusters in an AWS deployment',
  });
  return z.array(usable).max(10);
}

/** Adds evidence sources to a cluster that was opened as the reader. Nothing is contacted before the first read. */
export function attachEvidence<C extends EvidenceConfig>(
  cluster: Cluster,
  configs: readonly C[],
  getContext: (config: C) => SourceContext,
): Cluster {
  if (configs.length === 0) return cluster;
  const sources = configs.map((config): SignalSource & { type: string } => {
    const mask = new CredentialMask();
    let opened: SignalSource | undefined;
    return {
      type: config.type,
      async read(signal, query) {
        try {
          opened ??= await getEvidenceSource(config).open(config, rememberCredential(getContext(config), mask));
          const { onIncomplete } = query;
          const report = onIncomplete && {
            onIncomplete: (error: Error | string) => onIncomplete(maskError(error, mask)),
          };
          return mask.json(await opened.read(signal, { ...query, ...report }));
        } catch (error) {
          throw maskError(error, mask);
        }
      },
    };
  });
  return { ...cluster, evidenceSources: sources, signals: mergeSources(sources) };
}

function rememberCredential({ readCredential, ...context }: SourceContext, mask: CredentialMask): SourceContext {
  if (readCredential === undefined) return context;
  return {
    ...context,
    async readCredential() {
      const credential = await readCredential();
      mask.add(credential);
      // The password of `user:password`
      mask.add(credential.slice(credential.indexOf(':') + 1));
      return credential;
    },
  };
}

function maskError<E>(error: E, mask: CredentialMask): E {
  if (error instanceof Error && mask.text(error.message) !== error.message) error.message = mask.text(error.message);
  return error;
}

/** If one source fails, the read fails: the others' results alone could make a workload look healthy. */
const mergeSources = (sources: readonly SignalSource[]): SignalSource => ({
  async read(signal, query) {
    const results = await Promise.all(sources.map((source) => source.read(signal, query)));
    const [first, ...others] = results.filter((items) => items !== undefined);
    return others.reduce((merged, items) => {
      const known = new Set(merged?.map(identify));
      return [...(merged ?? []), ...items.filter((item) => !known.has(identify(item)))];
    }, first);
  },
});

/** Two sources can measure the same series or call, which must not be counted twice. */
function identify(item: Record<string, unknown>): string {
  if (item.labels) return JSON.stringify([item.name, Object.entries(item.labels).sort()]);
  return JSON.stringify(item.to ? [item.from, item.to, item.namespace] : item);
}

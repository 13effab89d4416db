import { memoizeByState } from '../../state/list-cache.ts';
import { asRecord } from '../../state/parse.ts';

/** Lists the label keys that the Services and NetworkPolicies of a namespace select by. */
export const listSelectedLabels = memoizeByState((cluster, namespace: string | undefined): ReadonlySet<string> => {
  const listKeys = (value: unknown): string[] =>
    Object.entries(value !== null && typeof value === 'object' ? value : {}).flatMap(([name, inner]) =>
      name === 'selector' || name === 'matchLabels' ? Object.keys(asRecord(inner)) : listKeys(inner),
    );
  const objects = (['Service', 'NetworkPolicy'] as const).flatMap((kind) => {
    const listed = cluster.list(kind, namespace);
    return listed.is === 'found' ? listed.objects : [];
  });
  return new Set(objects.flatMap(({ spec }) => listKeys(spec)));
});

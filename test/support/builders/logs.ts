import type { RecordedQuery } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { log } from './objects.ts';

/** A line that is logged every few seconds, between two ages in seconds. `#` stands for a changing number. */
export type Repeated = [line: string, from: number, until: number, every?: number];

/** The current log of a pod, with the kubelet's timestamps unless it is `undated`. */
export function timedLog(pod: KubeObject, messages: readonly Repeated[], undated?: 'undated'): RecordedQuery {
  const lines = messages
    .flatMap(([line, from, until, every = 4]) =>
      Array.from({ length: Math.floor((from - until) / every) + 1 }, (_, index) => ({
        age: from - index * every,
        text: `${line.replaceAll('#', String(1000 + 7 * index))}\n`,
      })),
    )
    .sort((a, b) => b.age - a.age);
  const text = lines.map((line) => line.text).join('');
  const ages = lines.map(({ age }) => age);
  return { query: log(pod, '', false).query, result: { is: 'text', text, ...(!undated && { ages }) } };
}

import type { Container, Pod } from '../../../../contracts/kubernetes/core.ts';
import { citeObject, citeQuery } from '../../../../views/diagnosis/provenance.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { getProbeTarget, probeNames, resolvePort } from '../../../evidence/cluster/probes/container-probes.ts';
import { parseListenPorts } from '../../../evidence/cluster/probes/listeners.ts';
import type { Evidence } from '../../../evidence/finding.ts';
import { getImageDefaultPort } from '../../../evidence/graph/data-stores.ts';
import { splitSettingName } from '../../../evidence/graph/setting-addresses.ts';
import { listTemplateSettings } from '../../../evidence/graph/template-settings.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import { auxiliaryPortPattern } from './service-helpers.ts';

/** An undeclared port that a pod appears to listen on, with the evidence. */
export interface InferredPort {
  number: number;
  line: Evidence;
}

/** `:9000`, `0.0.0.0:9000` and `http://+:9000` are listen addresses regardless of the setting's name. */
const wildcardAddress = /(?<![\w.\])}-])(?:0\.0\.0\.0|\[::\]|[*+])?:(\d{2,5})(?![\w.:])/g;
const portFlag = /(?:^|\s)-{1,2}(?:http-|server-|listen-)?port[= ](\d{2,5})\b|^listen\s+(\d{2,5})\b/gi;
/** A port setting made of only these words is a listen port. Other words may refer to a dependency. */
const listenPortWords = new Set(
  'port ports http server listen bind app application web api grpc rest service container'.split(' '),
);

/** Infers a pod's listen ports from logs, probes and settings, in that order. Falls back to the image's default. */
export function inferListenPorts(cluster: ClusterState, pod: Pod): InferredPort[] {
  const ports = [
    ...pod.spec.containers.flatMap((container) => [
      ...inferFromLogs(cluster, pod, container),
      ...inferFromProbes(pod, container),
    ]),
    ...inferFromSettings(cluster, pod),
  ];
  return ports.length > 0 ? ports : pod.spec.containers.flatMap((container) => inferFromImage(pod, container));
}

function inferFromLogs(cluster: ClusterState, pod: Pod, { name }: Container): InferredPort[] {
  const query = { namespace: pod.metadata.namespace ?? '', pod: pod.metadata.name, container: name, previous: false };
  const log = cluster.hasLogQuery(pod.metadata) ? cluster.logs(query) : undefined;
  if (log?.is !== 'found') return [];
  const lines = log.text.split('\n').filter((line) => !auxiliaryPortPattern.test(line));
  return parseListenPorts(lines.join('\n')).map((number) => ({
    number,
    line: { from: citeQuery({ verb: 'logs', ...query }), message: `logged that it listens on port ${number}` },
  }));
}

function inferFromProbes(pod: Pod, container: Container): InferredPort[] {
  if (!isReady(pod)) return [];
  return probeNames.flatMap((probe) => {
    const target = getProbeTarget(container, probe);
    const number = target === undefined ? undefined : resolvePort(container, target.port);
    return number === undefined
      ? []
      : [{ number, line: { from: citeObject(pod), message: `its ${probe} succeeds on port ${number}` } }];
  });
}

function inferFromSettings(cluster: ClusterState, pod: Pod): InferredPort[] {
  const { namespace } = pod.metadata;
  const getConfigMap = (name: string) => {
    const result = cluster.get({ kind: 'ConfigMap', namespace, name });
    return result.is === 'found' ? result.object : undefined;
  };
  return listTemplateSettings(pod, namespace, getConfigMap)
    .flat()
    .filter(({ name }) => !auxiliaryPortPattern.test(name))
    .flatMap(({ name, value, location }) => {
      const words = splitSettingName(name);
      const isListenPort = words.at(-1)?.startsWith('port') && words.every((word) => listenPortWords.has(word));
      const numbers = isListenPort && /^\d{2,5}$/.test(value) ? [value] : [...parseListenFlags(value)];
      return numbers.map((number) => ({
        number: Number(number),
        line: { from: citeObject(pod), message: `${location} sets the listen port to ${number}` },
      }));
    });
}

const parseListenFlags = (value: string): string[] =>
  [wildcardAddress, portFlag].flatMap((pattern) =>
    [...value.matchAll(pattern)].flatMap(([, first, second]) => first ?? second ?? []),
  );

function inferFromImage(pod: Pod, { image }: Container): InferredPort[] {
  const number = getImageDefaultPort(image ?? '');
  return number === undefined
    ? []
    : [{ number, line: { from: citeObject(pod), message: `${image} listens on port ${number} by default` } }];
}

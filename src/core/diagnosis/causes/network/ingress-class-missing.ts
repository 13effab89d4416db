import * as z from 'zod';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { citeObject, citeQuery } from '../../../../views/diagnosis/provenance.ts';
import { listKnown } from '../../../actions/edit.ts';
import { correctTypo, isEvidentTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { ageSeconds } from '../../../evidence/cluster/pods/pod-state.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { defineCause } from '../cause.ts';
import { askText } from '../fix.ts';
import { named } from '../wording.ts';

const graceSeconds = 300;

const getIngressClass = ({ spec, metadata }: KubeObject): string | undefined => {
  const name = (spec as { ingressClassName?: unknown } | undefined)?.ingressClassName;
  return typeof name === 'string' && name !== '' ? name : metadata.annotations?.['kubernetes.io/ingress.class'];
};

/** A load balancer status proves that a controller serves the Ingress, regardless of its class. */
const hasAddress = ({ status }: KubeObject): boolean => {
  const ingress = (status as { loadBalancer?: { ingress?: unknown } } | undefined)?.loadBalancer?.ingress;
  return Array.isArray(ingress) && ingress.length > 0;
};

/**
 * Detects an Ingress with a nonexistent class. Ingresses without a class are skipped: any controller may serve them.
 */
export const ingressClassMissing = defineCause({
  id: 'ingress.class-missing',
  title: 'IngressClass does not exist',
  summary: 'is not served because its IngressClass does not exist',
  describe: ({ class: className }) => ({
    title: named`IngressClass ${className} does not exist`,
    summary: named`is not served without IngressClass ${className}`,
  }),
  kinds: ['Ingress'],
  requiredKinds: [],
  facts: { suggested: z.string().optional(), class: z.string() },
  recommendations: ['ingress.set-backend'],
  followUpQueries: (_cluster, candidate) =>
    getIngressClass(candidate) === undefined || hasAddress(candidate) ? [] : [{ verb: 'list', kind: 'IngressClass' }],
  detect(cluster, candidate) {
    const requested = getIngressClass(candidate);
    const age = ageSeconds(candidate.metadata.creationTimestamp, cluster.at) ?? graceSeconds;
    if (requested === undefined || hasAddress(candidate) || age < graceSeconds) return { is: 'healthy' };
    const listResult = cluster.list('IngressClass', undefined);
    if (listResult.is === 'unknown') return listResult;
    const names = listResult.objects.map((object) => object.metadata.name);
    if (names.includes(requested)) return { is: 'healthy' };
    const similar = correctTypo(requested, names);
    const usesAnnotation = (candidate.spec as { ingressClassName?: unknown }).ingressClassName === undefined;
    // Older controllers accept the annotation without an IngressClass, so report only apparent misspellings.
    if (usesAnnotation && similar === undefined) return { is: 'healthy' };
    const suggested = similar ?? (names.length === 1 ? names[0] : undefined);
    const { name } = candidate.metadata;
    return createFinding({
      view: candidate,
      confidence: names.length === 0 ? 'likely' : 'confirmed',
      evidence: [
        { from: citeObject(candidate), message: `uses class ${requested} and has no address` },
        {
          from: citeQuery({ verb: 'list', kind: 'IngressClass' }),
          message: `available classes: ${names.join(', ') || 'none'}`,
        },
      ],
      facts: { class: requested, suggested },
      recommendations: [
        {
          id: 'ingress.set-backend',
          message:
            suggested === undefined
              ? `Install the controller for class ${requested}, or use an existing class`
              : `Set ingressClassName of ${name} to ${suggested}`,
          ...(suggested === undefined ? {} : { params: { class: suggested } }),
        },
      ],
    });
  },
  fixes: [
    {
      action: 'ingress.set-class',
      derive: ({ facts, cluster }) => {
        const { suggested, class: requested } = facts;
        const names = listKnown(cluster, 'IngressClass', undefined).map(({ metadata }) => metadata.name);
        if (names.length === 0) return undefined;
        const isPrivate = (name: unknown) => /internal|private|vpn/.test(String(name));
        if (suggested === undefined || (isPrivate(requested) && !isPrivate(suggested)))
          return {
            params: {},
            inputs: [askText('className', `One of the classes ${names.slice(0, 10).join(', ')}`)],
            reason: 'The class decides who can reach the route.',
          };
        return {
          params: { className: suggested },
          source: isEvidentTypo(requested, suggested) ? 'typo' : 'default',
          reason: `${suggested} is the only class, or the only one with a nearly identical name.`,
        };
      },
    },
  ],
});

import * as z from 'zod';
import { KubeObject, LabelSelector } from './core.ts';

const text = z.string();
/** A source or destination in a NetworkPolicy rule. */
const NetworkPolicyPeer = z.looseObject({
  podSelector: LabelSelector.nullish(),
  namespaceSelector: LabelSelector.nullish(),
  ipBlock: z.looseObject({ cidr: text, except: z.array(text).nullish() }).nullish(),
});
export type NetworkPolicyPeer = z.infer<typeof NetworkPolicyPeer>;
/** A port or port range in a NetworkPolicy rule. */
const NetworkPolicyPort = z.looseObject({
  protocol: text.nullish(),
  port: z.union([z.number(), text]).nullish(),
  endPort: z.number().nullish(),
});
export type NetworkPolicyPort = z.infer<typeof NetworkPolicyPort>;
const ports = z.array(NetworkPolicyPort).nullish();

/** A networking.k8s.io/v1 NetworkPolicy. */
export const NetworkPolicy = KubeObject.extend({
  spec: z.looseObject({
    podSelector: LabelSelector.nullish(),
    policyTypes: z.array(text).nullish(),
    ingress: z.array(z.looseObject({ from: z.array(NetworkPolicyPeer).nullish(), ports })).nullish(),
    egress: z.array(z.looseObject({ to: z.array(NetworkPolicyPeer).nullish(), ports })).nullish(),
  }),
});
export type NetworkPolicy = z.infer<typeof NetworkPolicy>;

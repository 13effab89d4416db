import type { Cause } from '../cause.ts';
import { addressPortNotServed } from './address-port-not-served.ts';
import { addressServiceNotFound } from './address-service-not-found.ts';
import { dnsLookupsFailing, dnsScaledToZero } from './cluster-dns.ts';
import { dnsMisconfigured } from './dns-misconfigured.ts';
import { dnsUpstreamUnreachable } from './dns-upstream-unreachable.ts';
import { externalHostNotFound } from './external-host-not-found.ts';
import { externalNameUnknown } from './external-name-unknown.ts';
import { ingressBackendMissing, ingressPortMissing } from './ingress-backend-missing.ts';
import { ingressCertificateInvalid } from './ingress-certificate-invalid.ts';
import { ingressClassMissing } from './ingress-class-missing.ts';
import { ingressControllerErrorCauses } from './ingress-controller-errors.ts';
import { ingressNotServed } from './ingress-not-served.ts';
import { ingressPathConflict } from './ingress-path-conflict.ts';
import { loadBalancerPending } from './load-balancer-pending.ts';
import { meshRouteInvalid } from './mesh-route-invalid.ts';
import { noLocalEndpoints } from './no-local-endpoints.ts';
import { policyBlocksClient } from './policy-blocks-client.ts';
import { policyBlocksDns } from './policy-blocks-dns.ts';
import { policyBlocksExternalEgress } from './policy-blocks-external-egress.ts';
import { routeCheckFailing } from './route-check-failing.ts';
import { routeNotAccepted } from './route-not-accepted.ts';
import { scaledToZero } from './scaled-to-zero.ts';
import { selectorMatchesNothing } from './selector-matches-nothing.ts';
import { selectorTooBroad } from './selector-too-broad.ts';
import { serviceMissing } from './service-missing.ts';
import { serviceWithoutWorkload } from './service-without-workload.ts';
import { targetPortNotServed } from './target-port-not-served.ts';

/** Causes for Services, configured addresses, Ingresses, Gateways, NetworkPolicies and DNS. */
export const networkCauses: readonly Cause[] = [
  selectorMatchesNothing,
  targetPortNotServed,
  noLocalEndpoints,
  serviceWithoutWorkload,
  selectorTooBroad,
  serviceMissing,
  scaledToZero,
  loadBalancerPending,
  externalNameUnknown,
  meshRouteInvalid,
  addressServiceNotFound,
  addressPortNotServed,
  externalHostNotFound,
  ingressBackendMissing,
  ingressPortMissing,
  ingressClassMissing,
  ingressCertificateInvalid,
  ingressNotServed,
  ingressPathConflict,
  ...ingressControllerErrorCauses,
  routeNotAccepted,
  routeCheckFailing,
  policyBlocksClient,
  policyBlocksExternalEgress,
  policyBlocksDns,
  dnsScaledToZero,
  dnsLookupsFailing,
  dnsUpstreamUnreachable,
  dnsMisconfigured,
];

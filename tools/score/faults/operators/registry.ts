import type { DefaultFamily } from '../case.ts';
import { addField } from './add-field.ts';
import {
  breakGeneratedConfig,
  breakTwoObjects,
  drawKnownFault,
  movePort,
  releaseMaskedBug,
  releaseSeveralObjects,
  releaseWithRename,
  replaceVariable,
} from './compound.ts';
import { deliberateChanges } from './deliberate-changes.ts';
import { changeField, deleteObject, editConfiguration, removeField, rotateSecret } from './fields.ts';
import { disruptBriefly, logNoisily, rollOutSlowly, scaleDown, startSlowly, takeOffline } from './leave-alone.ts';
import { operationalHolds } from './operational-holds.ts';
import type { CaseOperator, Operator } from './operator.ts';
import { plannedOutages } from './planned-outages.ts';
import { releaseBug, releaseLeak } from './releases.ts';
import { disruptions, type ListDisruptions, shuffleDisruptions } from './runtime.ts';

/** The operators of the family `one-change` whose candidates are screened, by name. */
export const operators = {
  'change-field': changeField,
  'remove-field': removeField,
  'add-field': addField,
  'edit-config': editConfiguration,
  'delete-object': deleteObject,
  'release-bug': releaseBug,
  'release-leak': releaseLeak,
  'rotate-password': rotateSecret,
} satisfies Record<string, Operator>;

export type OperatorName = keyof typeof operators;

/** Screened faults take their operators from this list in turn. Operators with few distinct effects occur less often. */
export const operatorCycle: readonly OperatorName[] = [
  ...(['change-field', 'edit-config', 'remove-field', 'delete-object', 'release-bug', 'add-field'] as const),
  ...(['change-field', 'release-leak', 'edit-config', 'remove-field', 'delete-object', 'change-field'] as const),
  ...(['rotate-password', 'add-field', 'release-bug', 'edit-config', 'change-field'] as const),
];

const disrupt =
  (list: ListDisruptions): CaseOperator =>
  (application, random) => {
    const [fault] = shuffleDisruptions(list(application), random);
    return fault && { faults: [fault] };
  };

const harmlessAlerts: readonly (readonly [name: string, draw: CaseOperator])[] = [
  ['ends-by-itself', disruptBriefly('stopped-dependency', 'slow-dependency')],
  ['slow-start', startSlowly],
  ['taken-offline', takeOffline],
  ['ends-by-itself', disruptBriefly('hang', 'backlog', 'full-volume')],
  ['slow-rollout', rollOutSlowly],
  ['noisy-logs', logNoisily],
  ['ends-by-itself', disruptBriefly('lock', 'pool')],
  ['slow-start', startSlowly],
  ['scale-down', scaleDown],
];

/** The operators that need no screening. The cases of a family take them in turn. */
export const caseOperators: Record<DefaultFamily, readonly (readonly [name: string, draw: CaseOperator])[]> = {
  'one-change': [
    ['known-fault', (application, random) => ({ faults: [drawKnownFault(application, random)], timing: 'alone' })],
  ],
  compound: [
    ['two-faults', breakTwoObjects],
    ['masked-bug', releaseMaskedBug],
    ['several-objects', releaseSeveralObjects],
    ['coupled-variable', replaceVariable],
    ['generated-config', breakGeneratedConfig],
    ['coupled-rename', releaseWithRename],
    ['two-faults', breakTwoObjects],
    ['coupled-port', movePort],
    ['several-objects', releaseSeveralObjects],
  ],
  'no-change': Object.entries(disruptions).map(([name, list]) => [name, disrupt(list)]),
  // The first twelve cases of a seed are the same as before there were deliberate changes.
  'leave-alone': [
    ...harmlessAlerts,
    ...harmlessAlerts.slice(0, 3),
    ...Object.entries({ ...deliberateChanges, ...plannedOutages, ...operationalHolds }),
  ],
};

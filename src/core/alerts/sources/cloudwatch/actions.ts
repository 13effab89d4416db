import type { AlarmActions } from '../../../../contracts/alerts/alert.ts';
import { getNameInAlarmArn } from '../../../../contracts/aws/resources.ts';
import { addSeconds, type Instant } from '../../../../contracts/common/time.ts';
import { normalizeLine } from '../../../../text/text.ts';
import { alertLimits, omitUndefined } from '../../normalize.ts';
import type { Fields } from '../fields.ts';

/** An alarm has at most five actions for each of its three states. */
const maxActions = 15;

const readName = (arn: string): string => normalizeLine(getNameInAlarmArn(arn), alertLimits.name);

/**
 * Reads what the `detail` of an event says about the alarm's actions. Only log alarms list them.
 *
 * @see CloudWatch User Guide, "Alarm events and EventBridge".
 */
export function readAlarmActions(detail: Fields): AlarmActions | undefined {
  const configuration = detail.at('configuration');
  const changedAt = detail.time('state.timestamp');
  const targets = ['alarmActions', 'okActions', 'insufficientDataActions']
    .flatMap((name) => configuration.list(name))
    .slice(0, maxActions)
    .map(({ value }) => normalizeLine(typeof value === 'string' ? value : '', alertLimits.labelValue));
  const actions = omitUndefined<AlarmActions>({
    areEnabled: configuration.text('actionsEnabled') === 'false' ? false : undefined,
    targets: targets.length > 0 ? targets : undefined,
    mute: readMute(detail.at('muteDetail'), changedAt),
    suppression: readSuppression(detail.text('state.actionsSuppressedBy'), configuration, changedAt),
  });
  return Object.keys(actions).length > 0 ? actions : undefined;
}

function readMute(mute: Fields, changedAt: Instant | undefined): AlarmActions['mute'] {
  const [rule, startsAt] = [mute.text('mutedByArn'), mute.time('muteWindowStart')];
  if (rule === undefined || (startsAt && changedAt && startsAt > changedAt)) return undefined;
  return omitUndefined({ rule: readName(rule), endsAt: mute.time('muteWindowEnd') });
}

function readSuppression(
  by: string | undefined,
  configuration: Fields,
  changedAt: Instant | undefined,
): AlarmActions['suppression'] {
  if (by === undefined) return undefined;
  const suppressor = configuration.text('actionsSuppressor');
  // The lengths of WaitPeriod and ExtensionPeriod are in actionsSuppressorWaitPeriod and actionsSuppressorExtensionPeriod.
  const seconds = configuration.text(`actionsSuppressor${by}`)?.match(/^\d{1,7}$/)?.[0];
  return omitUndefined({
    by: normalizeLine(by, alertLimits.name),
    suppressor: suppressor && readName(suppressor),
    endsAt: seconds && changedAt && addSeconds(changedAt, Number(seconds)),
  });
}

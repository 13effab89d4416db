import { event, fromSpec, fromStatus, timesSinceStart } from './pod-events.ts';
import {
  hasWaitingReason,
  initialStatus,
  selectFaultyContainers,
  TEMPLATE_PRELUDE,
  updateContainerStatuses,
} from './pod-status.ts';
import { active, after, JQ_PRELUDE, matchesJq, newlyScheduled, type Stage, stage, status, waiting } from './stage.ts';

const NOT_FOUND =
  'rpc error: code = NotFound desc = failed to pull and unpack image \\"%s\\": failed to resolve image: %s: not found';
const SETUP =
  '{{ $strict := ne (get $a "fault.sim/good-images" | default "") "" }}{{ $ok := splitList "," (get $a "fault.sim/good-images" | default "") }}\n';
const BAD_IMAGE = '(or (regexMatch ":bad[^/]*$" .image) (and $strict (not (has .image $ok))))';
const ERR_PULL = `state: {waiting: {reason: ErrImagePull, message: {{ printf "${NOT_FOUND}" .image .image | Quote }}}}`;
const BACK_OFF = `state: {waiting: {reason: ImagePullBackOff, message: {{ printf "Back-off pulling image \\"%s\\": ErrImagePull: ${NOT_FOUND}" .image .image .image | Quote }}}}`;
const notStartedStatus = (state: string): string =>
  `imageID: ""\nready: false\nstarted: false\nrestartCount: 0\n${state}`;

const bad = `and (or (not $c) (eq .name $c)) ${BAD_IMAGE}`;
const failureEvents = [
  event(
    'Warning',
    'Failed',
    'pull',
    SETUP + fromSpec(bad, `printf "Failed to pull image \\"%s\\": ${NOT_FOUND}" .image .image .image`),
    timesSinceStart(13),
  ),
  event('Warning', 'Failed', 'errpull', SETUP + fromSpec(bad, '"Error: ErrImagePull"'), timesSinceStart(13)),
];

/** ErrImagePull <-> ImagePullBackOff for an image that is not in fault.sim/good-images, or whose tag starts with "bad". */
export const imagePull: readonly Stage[] = [
  stage(
    'Pod',
    'pod-pull-failed',
    [
      active,
      newlyScheduled,
      matchesJq(
        `${JQ_PRELUDE}($a["fault.sim/good-images"] // "" | split(",") | map(select(. != ""))) as $ok | [$cs[].image | test(":bad[^/]*$") or (($ok | length) > 0 and (. as $i | $ok | index($i) == null))] | any`,
      ),
    ],
    [
      status(
        TEMPLATE_PRELUDE +
          SETUP +
          selectFaultyContainers(BAD_IMAGE) +
          initialStatus('Pending', `imageID: ""\nstarted: false\n${ERR_PULL}`),
      ),
      ...failureEvents,
    ],
    { weight: 1e18, ...after(300) },
  ),
  stage(
    'Pod',
    'pod-pull-backoff',
    [active, waiting('ErrImagePull')],
    [
      updateContainerStatuses(hasWaitingReason('ErrImagePull'), notStartedStatus(BACK_OFF)),
      event(
        'Normal',
        'BackOff',
        'backoff',
        fromStatus(hasWaitingReason('ErrImagePull'), 'printf "Back-off pulling image \\"%s\\"" .image'),
        timesSinceStart(13),
      ),
      event(
        'Warning',
        'Failed',
        'errbackoff',
        fromStatus(hasWaitingReason('ErrImagePull'), '"Error: ImagePullBackOff"'),
        timesSinceStart(13),
      ),
    ],
    after(1000),
  ),
  stage(
    'Pod',
    'pod-pull-retry',
    [active, waiting('ImagePullBackOff')],
    [updateContainerStatuses(hasWaitingReason('ImagePullBackOff'), notStartedStatus(ERR_PULL)), ...failureEvents],
    after(12000),
  ),
];

import { event, fromSpec, fromStatus, timesSinceStart } from './pod-events.ts';
import {
  hasWaitingReason,
  initialStatus,
  selectFaultyContainers,
  templatePrelude,
  updateContainerStatuses,
} from './pod-status.ts';
import { active, after, jqPrelude, matchesJq, newlyScheduled, type Stage, stage, status, waiting } from './stage.ts';

const notFound =
  'rpc error: code = NotFound desc = failed to pull and unpack image \\"%s\\": failed to resolve image: %s: not found';
const setup =
  '{{ $strict := ne (get $a "fault.sim/good-images" | default "") "" }}{{ $ok := splitList "," (get $a "fault.sim/good-images" | default "") }}\n';
const badImage = '(or (regexMatch ":bad[^/]*$" .image) (and $strict (not (has .image $ok))))';
const errPull = `state: {waiting: {reason: ErrImagePull, message: {{ printf "${notFound}" .image .image | Quote }}}}`;
const backOff = `state: {waiting: {reason: ImagePullBackOff, message: {{ printf "Back-off pulling image \\"%s\\": ErrImagePull: ${notFound}" .image .image .image | Quote }}}}`;
const notStartedStatus = (state: string): string =>
  `imageID: ""\nready: false\nstarted: false\nrestartCount: 0\n${state}`;

const bad = `and (or (not $c) (eq .name $c)) ${badImage}`;
const failureEvents = [
  event(
    'Warning',
    'Failed',
    'pull',
    setup + fromSpec(bad, `printf "Failed to pull image \\"%s\\": ${notFound}" .image .image .image`),
    timesSinceStart(13),
  ),
  event('Warning', 'Failed', 'errpull', setup + fromSpec(bad, '"Error: ErrImagePull"'), timesSinceStart(13)),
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
        `${jqPrelude}($a["fault.sim/good-images"] // "" | split(",") | map(select(. != ""))) as $ok | [$cs[].image | test(":bad[^/]*$") or (($ok | length) > 0 and (. as $i | $ok | index($i) == null))] | any`,
      ),
    ],
    [
      status(
        templatePrelude +
          setup +
          selectFaultyContainers(badImage) +
          initialStatus('Pending', `imageID: ""\nstarted: false\n${errPull}`),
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
      updateContainerStatuses(hasWaitingReason('ErrImagePull'), notStartedStatus(backOff)),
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
    [updateContainerStatuses(hasWaitingReason('ImagePullBackOff'), notStartedStatus(errPull)), ...failureEvents],
    after(12000),
  ),
];

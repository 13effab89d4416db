// Builds the applications' layers for `.ci/run faults`, whose tests run in a network without package registries.
import { findUnsupportedReason } from '../../node/node.ts';
import { ensureLayers } from './applications/images.ts';

if (!process.env.MENDGATE_TEST_CONTEXT && findUnsupportedReason() === undefined) ensureLayers();

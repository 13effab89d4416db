import * as fc from 'fast-check';
import { failOnLeaks } from './leak-detection.ts';

failOnLeaks();

// A commit should pass or fail in the same way on every run. The nightly run sets a new seed, to find new counterexamples.
fc.configureGlobal({ seed: Number(process.env.PROPERTY_SEED || 1) });

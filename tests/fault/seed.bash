# shellcheck shell=bash

# use_seed: FAULTS_SEED, or a new seed, decides the random choices of a case and of its programs. It cannot fix their timing.
use_seed() {
	export FAULTS_SEED=${FAULTS_SEED:-$RANDOM}
	RANDOM=$FAULTS_SEED
	echo "# seed $FAULTS_SEED" >&3
}

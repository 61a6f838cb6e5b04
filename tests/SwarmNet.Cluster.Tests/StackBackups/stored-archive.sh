#!/bin/bash
# The fourth argument is the stored archive of format 1. Its image has no program, so only its data is checked.
# shellcheck source=common.sh
. "$(dirname "$0")/common.sh"

init
swarm stack restore -d "$4"
same monday "$(swarm volume export sample_data | tar -xO ./row)"

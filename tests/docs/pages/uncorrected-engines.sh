# shellcheck shell=bash
# tests/upstream/engine_faults.bats shows that these blocks repair the parity.
export pool=tank rank=1
new_system 3
dmg pool create --scm-size 64MB tank
block repair-by-rebuilding-the-rank
eventually holds '.disabled_ranks == [1] and .rebuild.state != "busy"' pool query tank
block repair-by-rebuilding-the-rank 2
eventually holds '.active_targets == 3' pool query tank

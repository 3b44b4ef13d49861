# Appended, so that upstream's commands come first until daos_switch selects these.
# shellcheck shell=sh
case :$PATH: in
*:/opt/daos-control-plane/bin:*) ;;
*) PATH=$PATH:/opt/daos-control-plane/bin ;;
esac

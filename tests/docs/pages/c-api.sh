# shellcheck shell=bash
new_system 1
new_value
kv delete tank box greeting
ln -s "$SOURCE_DIR/docs" docs
export PKG_CONFIG_PATH=$BUILD_DIR/meson-uninstalled CPATH=$SOURCE_DIR/include
export LD_LIBRARY_PATH=$BUILD_DIR/include/daos_control:$BUILD_DIR/include/daos_embedded
block example
printed '^rank 0: Joined$'
value_is_intact

# Dependencies of the libs subpackage.
%{?libs_dependencies}


# Dependencies of the engine subpackage.
%{?raft_dependency}


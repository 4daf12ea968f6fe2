module pleiad.local/nodeimage/network-policy

go 1.26.0

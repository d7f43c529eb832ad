module go-oracle

go 1.27.0

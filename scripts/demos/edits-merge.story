# Three members edit one photo while they cannot reach each other, and the edits become one picture.

alice > /createAlbum trip
alice > /addImage kid.jpg
alice > /addUser bob
alice > /addUser carol
bob > /enterAlbum trip
carol > /enterAlbum trip

demo > /split alice | bob | carol
alice > /filter --all look:classic --show
bob > /filter kid.jpg crop:40,20,300,240 --show
carol > /filter kid.jpg hide:100,50,60,60 --show
demo > /heal

# Each has changed another value, so nobody has to choose. The box stays before the crop, where Carol has measured it.
alice > /log
merged the edits of kid.jpg
bob > /verify kid.hide-100-50-60-60+crop-40-20-300-240+classic.jpg
is verified
